namespace Tenet.Ctl;

/// <summary>The exit codes that etcdctl does not have (docs/spec/api.md, 9.1). Those of <c>lock</c> are far from the ones that its commands usually give.</summary>
internal static class OwnExitCode
{
    /// <summary><c>import --check</c> has found a difference.</summary>
    public const int Differs = 7;

    /// <summary><c>lock --wait</c> has given up. It is EX_TEMPFAIL of sysexits.h.</summary>
    public const int LockTaken = 75;

    /// <summary><c>lock</c> has lost its lock, and has stopped its command.</summary>
    public const int LockLost = 76;
}
