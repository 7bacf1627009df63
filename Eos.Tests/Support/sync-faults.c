/* Preloaded into a program under test: fsync and fdatasync fail for some of its files, as on a disk that does not store what it took.
   The file that SYNC_FAULTS names says for which: "ERRNO PART", PART being a part of their paths. Empty or missing: for none.
   Each failure adds a byte to the file of that name with ".count" behind it. With ERRNO 0 the calls are only counted. */
#define _GNU_SOURCE
#include <dlfcn.h>
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

/* The errno of the fault that is ordered for this file; 0: none. */
static int fault_of(int file)
{
    const char *orders = getenv("SYNC_FAULTS");
    FILE *order = orders ? fopen(orders, "re") : NULL;
    if (!order) return 0;
    int error = 0;
    char part[512] = "";
    int read = fscanf(order, "%d %511s", &error, part);
    fclose(order);
    if (read != 2) return 0;

    char link[32], path[4096];
    snprintf(link, sizeof link, "/proc/self/fd/%d", file);
    ssize_t length = readlink(link, path, sizeof path - 1);
    if (length < 0) return 0;
    path[length] = 0;
    if (!strstr(path, part)) return 0;

    snprintf(path, sizeof path, "%s.count", orders);
    int count = open(path, O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC, 0644);
    if (count >= 0 && write(count, ".", 1) == 1) close(count);
    return error;
}

static int sync_with(const char *name, int file)
{
    int error = fault_of(file);
    if (error)
    {
        errno = error;
        return -1;
    }
    int (*real)(int) = (int (*)(int))dlsym(RTLD_NEXT, name);
    return real(file);
}

int fsync(int file) { return sync_with("fsync", file); }

int fdatasync(int file) { return sync_with("fdatasync", file); }

/* .NET looks for functions in the C library itself, where a preloaded one is not found: it gets all of the program instead. */
void *dlopen(const char *library, int flags)
{
    void *(*real)(const char *, int) = (void *(*)(const char *, int))dlsym(RTLD_NEXT, "dlopen");
    return real(library && !strcmp(library, "libc.so.6") ? NULL : library, flags);
}
