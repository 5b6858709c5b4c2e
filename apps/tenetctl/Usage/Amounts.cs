using Tenet.Protocol.Tenetpb;

namespace Tenet.Ctl.Usage;

/// <summary>What a row counts: in total, between two samples, or in a second.</summary>
internal readonly record struct Amounts(double Calls, double Failed, double Shed, double Received, double Sent, double CpuSeconds)
{
    public static Amounts Of(UsageRow row) => new(row.Calls, row.FailedCalls, row.ShedCalls, row.ReceivedBytes, row.SentBytes, row.CpuNanos / 1e9);

    public bool HasLessThan(Amounts other) =>
        Calls < other.Calls || Failed < other.Failed || Shed < other.Shed || Received < other.Received || Sent < other.Sent || CpuSeconds < other.CpuSeconds;

    /// <summary>Subtracts, but not below zero.</summary>
    public Amounts Without(Amounts other) => new(
        Math.Max(0, Calls - other.Calls),
        Math.Max(0, Failed - other.Failed),
        Math.Max(0, Shed - other.Shed),
        Math.Max(0, Received - other.Received),
        Math.Max(0, Sent - other.Sent),
        Math.Max(0, CpuSeconds - other.CpuSeconds));

    public Amounts Per(double seconds) => new(Calls / seconds, Failed / seconds, Shed / seconds, Received / seconds, Sent / seconds, CpuSeconds / seconds);
}
