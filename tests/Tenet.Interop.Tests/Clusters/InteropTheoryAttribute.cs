namespace Tenet.Interop.Tests.Clusters;

/// <summary>A test of several cases that needs real etcd beside Tenet.</summary>
[AttributeUsage(AttributeTargets.Method)]
internal sealed class InteropTheoryAttribute : TheoryAttribute
{
    public InteropTheoryAttribute() => Skip = Binaries.Missing();
}
