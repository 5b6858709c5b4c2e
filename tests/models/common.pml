/* What proposals.pml, ids.pml and reads.pml share. */

#define BIT(n)      (1 << (n))
#define HAS(s, n)   ((s) >> (n) & 1)
#define MAX(a, b)   ((a) > (b) -> (a) : (b))
#define LOWEST(s)   ((s) & -(s))
#define SEVERAL(s)  ((s) & ((s) - 1))

/* A model numbers its violations from 1, and the good things from GOOD. A search for SAFE stops at any violation. */
#define SAFE 0
#define GOOD 100

hidden byte sought;

#define report(finding, found) sought = (EXPECT == finding || EXPECT == SAFE && finding < GOOD) && (found); assert(!sought)
