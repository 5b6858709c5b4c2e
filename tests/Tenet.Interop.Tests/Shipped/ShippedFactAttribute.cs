using Tenet.Interop.Tests.Shipped.Runtime;

namespace Tenet.Interop.Tests.Shipped;

/// <summary>A test that needs the native programs, root, and what eng/get-image-tools.sh installs.</summary>
[AttributeUsage(AttributeTargets.Method)]
internal sealed class ShippedFactAttribute : FactAttribute
{
    public ShippedFactAttribute()
    {
        if (Environment.GetEnvironmentVariable("TENET_PROGRAMS") is not { Length: > 0 })
            Skip = "needs the native programs: run ./dev publish, and set TENET_PROGRAMS to artifacts/publish";
        else if (!Environment.IsPrivilegedProcess || !File.Exists(Host.Cached("complete")))
            Skip = "needs root, and the tools and base images that eng/get-image-tools.sh installs";
    }
}

/// <summary>The same for a test with cases.</summary>
[AttributeUsage(AttributeTargets.Method)]
internal sealed class ShippedTheoryAttribute : TheoryAttribute
{
    public ShippedTheoryAttribute() => Skip = new ShippedFactAttribute().Skip;
}

/// <summary>The same for a test whose network has a name server.</summary>
[AttributeUsage(AttributeTargets.Method)]
internal sealed class NetworkShippedTheoryAttribute : TheoryAttribute
{
    public NetworkShippedTheoryAttribute() => Skip = new ShippedFactAttribute().Skip ?? NameServer.Missing;
}
