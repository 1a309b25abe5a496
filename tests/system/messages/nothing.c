/* SPDX-License-Identifier: BSD-3-Clause */
/* Ends at once. Linked statically, it is the cheapest task. */
int main(void)
{
    return 0;
}
