namespace Tenet.Interop.Tests.Clusters;

/// <summary>Which program each member of a cluster runs, as test names show it.</summary>
internal static class Composition
{
    public const string TTT = "Tenet Tenet Tenet";
    public const string TTN = "Tenet Tenet Etcd3530";
    public const string TNN = "Tenet Etcd3530 Etcd3530";
    public const string TTO = "Tenet Tenet Etcd3516";
    public const string TOO = "Tenet Etcd3516 Etcd3516";
    public const string OOO = "Etcd3516 Etcd3516 Etcd3516";
    public const string NNN = "Etcd3530 Etcd3530 Etcd3530";
    public const string TT6 = "Tenet Tenet Etcd36";
    public const string TT7 = "Tenet Tenet Etcd37";
    public const string T67 = "Tenet Etcd36 Etcd37";
    public const string All36 = "Etcd36 Etcd36 Etcd36";
    public const string All37 = "Etcd37 Etcd37 Etcd37";

    public static ServerBinary[] Programs(string composition) => [.. composition.Split(' ').Select(Program)];

    public static ServerBinary Program(string name) => name switch
    {
        "Tenet" => Binaries.Subject,
        "Etcd3530" => Binaries.NewEtcd,
        "Etcd3516" => Binaries.OldEtcd,
        "Etcd36" => Binaries.Etcd36,
        "Etcd37" => Binaries.Etcd37,
        _ => throw new ArgumentException($"there is no program {name}", nameof(name)),
    };
}
