namespace Tenet.Hosting.Settings;

/// <summary>Flags contradict each other or are not supported. The message is one line, with etcd's text where it has one.</summary>
internal sealed class FlagsRefusedException(string message) : Exception(message)
{
    /// <summary>True if the message is written to standard error instead of the log, as etcd does for URLs in a file.</summary>
    public bool GoesToStandardError { get; init; }

    /// <summary>The flag that is wrong, for a message that names none.</summary>
    public string? About { get; init; }

    /// <summary>The message for a .NET host, where etcd's text does not fit. Flags in it are replaced by the names of settings.</summary>
    public string? InHost { get; init; }

    /// <summary>Combines several errors, so that a start reports all of them; null if there are none.</summary>
    public static FlagsRefusedException? Of(IReadOnlyList<FlagsRefusedException> refusals) => refusals switch
    {
        [] => null,
        [var one] => one,
        _ => new(string.Join("; ", refusals.Select(static one => one.Message).Distinct())) { GoesToStandardError = refusals.All(static one => one.GoesToStandardError) },
    };
}
