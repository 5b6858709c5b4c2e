namespace Tenet.Interop.Tests.Processes;

/// <summary>A test that needs real etcd beside Tenet.</summary>
[AttributeUsage(AttributeTargets.Method)]
internal sealed class InteropFactAttribute : FactAttribute
{
    public InteropFactAttribute() => Skip = Binaries.Missing();
}
