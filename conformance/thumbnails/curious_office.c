/* Stands in for the library of LibreOffice. Its "PDF" has the outcome of ATTEMPT, and the path of its directory. */
#include <stdio.h>
#include <stdlib.h>

int fills(void);

#include "curious.c"

/* Writes 250 MiB, more than any scratch directory may hold, and gives the server the time to notice. */
int fills(void) {
    static char block[1 << 20];
    int file = open("large", O_CREAT | O_WRONLY, 0600);
    for (int count = 0; count < 250; count++)
        if (write(file, block, sizeof block) < 0) _exit(1);
    return !sleep(30);
}

void libreofficekit_hook_2(void) {
    dprintf(1, "%d %s %%%%EOF", ATTEMPT, getenv("TMPDIR"));
    _exit(0);
}
