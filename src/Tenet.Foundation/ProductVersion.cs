using System.Reflection;

namespace Tenet.Foundation;

/// <summary>The version of this build (eng/Version.targets). Peers and clients are told etcd's version instead.</summary>
internal static class ProductVersion
{
    // A published program has it in its runtime configuration, and a package in its assemblies.
    private static readonly string[] Parts = (AppContext.GetData("Tenet.Version") as string ?? OfAssembly ?? "").Split('+');

    public static string Text => Parts[0];

    public static string Commit => Parts is [_, var hash] ? hash : "not known";

    private static string? OfAssembly => typeof(ProductVersion).Assembly.GetCustomAttribute<AssemblyInformationalVersionAttribute>()?.InformationalVersion;
}
