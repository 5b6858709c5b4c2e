// The native runtime calls this before Main, to raise the soft limit of open files, and forgets the old limit. A user's command must get the
// old one. So the linker takes this function instead of the runtime's, and OpenFileLimit raises the limit.
_Bool minipal_increase_descriptor_limit(void) { return 1; }
