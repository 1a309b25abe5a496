/* SPDX-License-Identifier: BSD-3-Clause */
/* Numbers of 2 and of 16 bytes. Where the compiler has none, these types have another size, and the
 * datatypes that need them can be sent, but not reduced. */
#ifndef DATATYPE_NUMBERS_H
#define DATATYPE_NUMBERS_H

enum { QUAD_BYTES = 16 };

#if defined(__FLT16_MAX__)
__extension__ typedef _Float16 half;
#else
typedef float half;
#endif

#if defined(__SIZEOF_FLOAT128__)
__extension__ typedef __float128 quad;
#else
typedef long double quad;
#endif

#if defined(__SIZEOF_INT128__)
__extension__ typedef __int128 widest_int;
__extension__ typedef unsigned __int128 widest_unsigned;
#else
typedef long long widest_int;
typedef unsigned long long widest_unsigned;
#endif

#endif
