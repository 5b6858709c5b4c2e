namespace Tenet.Interop.Tests.Faults;

/// <summary>A test of what Tenet does better than etcd; skipped if <c>TENET_INTEROP_SUBJECT=etcd</c>.</summary>
[AttributeUsage(AttributeTargets.Method)]
internal sealed class TenetOnlyFactAttribute : FactAttribute
{
    public TenetOnlyFactAttribute(string whatEtcdDoes) => Skip = Binaries.Missing() ?? (Binaries.Subject.IsEtcd ? whatEtcdDoes : null);
}
