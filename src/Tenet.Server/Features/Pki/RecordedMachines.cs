using Tenet.Protocol.Tenetpb;

namespace Tenet.Server.Features.Pki;

/// <summary>Finds machines in the cluster's record by their keys.</summary>
internal static class RecordedMachines
{
    public static bool HasKey(this RecordedMachine machine, string pin) => machine.Key == pin || (machine.NextKey.Length > 0 && machine.NextKey == pin);

    /// <summary>Machines from one image may share a key. The name then tells them apart.</summary>
    public static RecordedMachine? MachineWith(this ClusterRecord record, string pin, string? name) =>
        record.Machines.Where(machine => machine.HasKey(pin)).MaxBy(machine => machine.Name == name);
}
