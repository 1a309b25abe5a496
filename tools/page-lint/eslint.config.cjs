// SPDX-License-Identifier: BSD-3-Clause
// The rules for src/ui/web/page. This file is CommonJS, because only require() searches NODE_PATH,
// by which tools/check-page.py names the packages in the build directory.
const js = require('@eslint/js');
const stylistic = require('@stylistic/eslint-plugin');
const globals = require('globals');

const FORBIDDEN = ['innerHTML', 'outerHTML', 'insertAdjacentHTML', 'cookie'];

module.exports = [js.configs.recommended, {
  languageOptions: {globals: globals.browser},
  plugins: {'@stylistic': stylistic},
  rules: {
    '@stylistic/max-len': ['error', 100],
    '@stylistic/semi': 'error',
    'eqeqeq': 'error',
    'no-eval': 'error',
    'no-restricted-properties': ['error', ...FORBIDDEN.map((property) => ({property}))],
    'no-var': 'error',
    'prefer-const': 'error',
  },
}];
