namespace Tenet.Foundation.Guests;

/// <summary>
/// Something optional that a member writes to or asks. It may hang, fail or be full, so no loop waits for it (docs/operations/sinks.md). A queue, a thread that a
/// stop may leave behind, and a finding each need one of these. The gate demands rows in <c>tests/sinks/table.py</c> for each.
/// </summary>
internal sealed class Sink
{
    private Sink(string name, string thread, string work, string advice) => (Name, Thread, Work, Advice) = (name, thread, work, advice);

    public static Sink Log { get; } = new("log", "tenet logger", "write its log", "check the reader of the member's log, or the disk of `--log-outputs`") { IsLossNotable = true };

    public static Sink Traces { get; } = new("traces", "tenet traces", "send traces", "check the collector of `--distributed-tracing-address`, or the host's listeners");

    public static Sink Metrics { get; } = new("metrics", "tenet meters", "pass on measurements", "check the host's listeners of the meter Tenet");

    /// <summary>One write has several syncs, and a slow disk has a finding of its own.</summary>
    public static Sink Journal { get; } = new("journal", "tenet journal", "write its journal", "check the files `journal` and `times` in the directory `member`, and their disk")
    {
        Patience = TimeSpan.FromSeconds(15),
    };

    public static Sink Audit { get; } = new("audit", "tenet audit", "write the audit log", "free or repair the disk of `--audit-log`");

    public static Sink Archive { get; } = new("archive", "tenet archive", "write the archive", "check the archive's storage");

    public static Sink Systemd { get; } = new("systemd", "tenet watchdog", "notify systemd", "check systemd, and the socket that NOTIFY_SOCKET names");

    public static Sink Names { get; } = new("names", "tenet lookup", "look up its peers", "check the name server, and restart no member before it works");

    /// <summary>Its name in metrics and findings.</summary>
    public string Name { get; }

    /// <summary>The name of the thread that waits for it.</summary>
    public string Thread { get; }

    /// <summary>What a member cannot do without it.</summary>
    public string Work { get; }

    public string Advice { get; }

    /// <summary>A write that takes longer hangs.</summary>
    public TimeSpan Patience { get; private init; } = TimeSpan.FromSeconds(5);

    /// <summary>False for samples, of which load alone may cost some. Only the metric counts those.</summary>
    public bool IsLossNotable { get; private init; }
}
