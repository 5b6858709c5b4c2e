namespace Tenet.Interop.Tests.Processes;

/// <summary>A case that needs etcd 3.6 or 3.7. Debian and conda-forge package neither, so it runs only where somebody has put them.</summary>
[AttributeUsage(AttributeTargets.Method, AllowMultiple = true)]
internal sealed class NewerEtcdDataAttribute : Xunit.Sdk.DataAttribute
{
    private const string Reason = "needs etcd 3.6 and 3.7: put etcd, etcdctl and etcdutl into the folders 3.6 and 3.7 of TENET_ETCD_DIR";

    private static readonly string[] Releases = ["3.6", "3.7"];
    private static readonly string[] Programs = ["etcd", "etcdctl", "etcdutl"];

    private readonly object[] _data;

    public NewerEtcdDataAttribute(params object[] data)
    {
        _data = data;
        bool allThere = Releases.All(static release => Programs.All(program => File.Exists(EtcdPrograms.Of(release, program))));
        Skip = allThere ? null : Reason;
    }

    public override IEnumerable<object[]> GetData(System.Reflection.MethodInfo testMethod) => [_data];
}
