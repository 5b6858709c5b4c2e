using System.Collections.Frozen;
using Google.Protobuf.Reflection;
using Tenet.Protocol.Calls;

namespace Tenet.Json;

/// <summary>The paths of the gateway, as <see cref="Routes"/> has them. All are for POST, with the request message as body.</summary>
internal static class GatewayBindings
{
    /// <summary>The paths that etcd's gateway binds (docs/spec/api.md, 1.2 and 4.1), service by service.</summary>
    public static IReadOnlyList<GatewayBinding> All =>
        field ??= [.. Routes.Methods.Where(static route => !route.IsOwn).GroupBy(static route => route.Service).SelectMany(static service => Of([.. service]))];

    /// <summary>The method of each path, etcd's and Tenet's own.</summary>
    public static FrozenDictionary<string, string> ByPath { get; } =
        Of(Routes.Methods).ToFrozenDictionary(static binding => binding.Path, static binding => binding.Method, StringComparer.Ordinal);

    /// <summary>The descriptors of all methods, also those without a path. They are built at the first use.</summary>
    public static IReadOnlyDictionary<string, MethodDescriptor> Methods =>
        field ??= Routes.Methods.ToDictionary(static route => route.Path, static route => route.Describe(), StringComparer.Ordinal);

    /// <summary>True for the path of a method with <see cref="MethodRoute.IsRead"/>.</summary>
    public static bool IsRead(string path) => Routes.Methods.Any(route => route.IsRead && route.Json == path);

    private static List<GatewayBinding> Of(IReadOnlyList<MethodRoute> routes) =>
    [
        .. routes.Where(static route => route.Json is not null).Select(static route => new GatewayBinding(route.Json!, route.Path)),
        .. routes.Where(static route => route.SecondJson is not null).Select(static route => new GatewayBinding(route.SecondJson!, route.Path)),
    ];
}
