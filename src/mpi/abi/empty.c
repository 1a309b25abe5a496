/* SPDX-License-Identifier: BSD-3-Clause */
/* The source of the libraries that exist only because programs ask the loader for their names. */
typedef int empty; /* ISO C forbids a file without a declaration */
