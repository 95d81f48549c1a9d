/* Stands in for the library of LibreOffice. Its "PDF" has the outcome of ATTEMPT, and the path of its directory. */
#include <stdio.h>
#include <stdlib.h>

int fills(void);
int overflows(void);

#include "curious.c"

/* Writes 250 MiB, more than any scratch directory may hold, and gives the server the time to notice. */
int fills(void) {
    static char block[1 << 20];
    int file = open("large", O_CREAT | O_WRONLY, 0600);
    for (int count = 0; count < 250; count++)
        if (write(file, block, sizeof block) < 0) _exit(1);
    return !sleep(30);
}

/* Asks for more space than there is, and removes all traces at once, as LibreOffice does with a picture that does not fit. */
int overflows(void) {
    static char block[8 << 20];
    int file = open("picture", O_CREAT | O_WRONLY, 0600);
    return write(file, block, sizeof block) > 0 && !close(file) && !unlink("picture");
}

void libreofficekit_hook_2(void) {
    dprintf(1, "%d %s %%%%EOF", ATTEMPT, getenv("TMPDIR"));
    _exit(0);
}
