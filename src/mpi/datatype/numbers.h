/* SPDX-License-Identifier: BSD-3-Clause */
/* Numbers of 16 bytes. Where the compiler has none, these types are smaller, and the datatypes that
 * need them can be sent, but neither reduced nor converted. */
#ifndef DATATYPE_NUMBERS_H
#define DATATYPE_NUMBERS_H

enum { QUAD_BYTES = 16 };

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
