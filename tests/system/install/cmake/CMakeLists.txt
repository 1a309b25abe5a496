# SPDX-License-Identifier: BSD-3-Clause
cmake_minimum_required(VERSION 4.4)
project(literals CXX)
find_package(PVM3 3.4 REQUIRED)
add_executable(literals literals.cc)
target_compile_options(literals PRIVATE -Wall -Wextra -Werror)
target_link_libraries(literals PVM3::gpvm3)
