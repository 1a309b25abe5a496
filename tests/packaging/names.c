/* SPDX-License-Identifier: BSD-3-Clause */
/* names HOST ID: prints the host's addresses, then the names of that group and user, or "-". */
#include <grp.h>
#include <netdb.h>
#include <pwd.h>
#include <stdio.h>
#include <stdlib.h>

int main(int argc, char **argv)
{
    const struct addrinfo hints = {.ai_socktype = SOCK_DGRAM};
    struct addrinfo *list;
    char text[NI_MAXHOST];
    if (argc != 3)
        return 2;
    if (getaddrinfo(argv[1], NULL, &hints, &list) == 0) {
        for (const struct addrinfo *at = list; at; at = at->ai_next)
            if (!getnameinfo(at->ai_addr, at->ai_addrlen, text, NI_MAXHOST, NULL, 0,
                             NI_NUMERICHOST))
                printf("%s ", text);
        freeaddrinfo(list);
    }
    const struct group *group = getgrgid((gid_t)atoi(argv[2]));
    printf("%s ", group ? group->gr_name : "-");
    const struct passwd *user = getpwuid((uid_t)atoi(argv[2]));
    puts(user ? user->pw_name : "-");
    return 0;
}
