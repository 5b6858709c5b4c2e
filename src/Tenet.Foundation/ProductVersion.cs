using System.Reflection;

namespace Tenet.Foundation;

/// <summary>The version of this build (eng/Version.targets). Peers and clients are told etcd's version instead.</summary>
internal static class ProductVersion
{
    private static readonly string[] Parts = (typeof(ProductVersion).Assembly.GetCustomAttribute<AssemblyInformationalVersionAttribute>()?.InformationalVersion ?? "").Split('+');

    public static string Text => Parts[0];

    public static string Commit => Parts is [_, var hash] ? hash : "not known";
}
