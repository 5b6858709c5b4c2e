using System.Reflection;
using Google.Protobuf.Reflection;
using Tenet.Client.Calls.Methods;
using Tenet.Protocol.Calls;

namespace Tenet.Hosting.Tests.Access;

/// <summary>What the table of routes allows stands here too, so that opening a route takes a second decision. A new call for root needs no line.</summary>
public sealed class RouteTableTests
{
    [Fact]
    public void Only_these_routes_need_no_login() => AssertRoutes(
        Routes.Others.Concat(Routes.Methods).Where(static route => route.Right == Right.Anyone),
        """
        Auth/Authenticate Auth/AuthStatus /grpc.health.v1.Health/ /grpc.reflection.v1.ServerReflection/ /grpc.reflection.v1alpha.ServerReflection/
        /health /livez /livez/ /readyz /readyz/ /version /metrics /debug/vars /debug/pprof/ /openapi.json /console/at/ /console/
        """);

    [Fact]
    public void Only_these_routes_serve_every_user() => AssertRoutes(
        Routes.Others.Concat(Routes.Methods).Where(static route => route.Right == Right.User),
        """
        Lease/LeaseGrant Cluster/MemberList Maintenance/Status Maintenance/Alarm History/RevisionAt History/TimesOf Status/Report Once/Ticket Once/LeaseGrant
        /console/files/ /console/undo/ /console/verdict
        """);

    [Fact]
    public void Only_these_methods_serve_users_by_their_roles() => AssertRoutes(
        Routes.Methods.Where(static route => route.Right == Right.Named),
        """
        KV/Range KV/RangeStream KV/Put KV/DeleteRange KV/Txn Watch/Watch Lease/LeaseRevoke Lease/LeaseKeepAlive Lease/LeaseTimeToLive Lease/LeaseLeases
        Auth/UserGet Auth/RoleGet Lock/Lock Lock/Unlock Election/Campaign Election/Proclaim Election/Resign Election/Leader Election/Observe
        History/ArchivedRange History/Changes Usage/Space Once/Put Once/DeleteRange Once/Txn Once/LeaseRevoke
        """);

    [Fact]
    public void A_console_that_only_reads_may_call_only_these_methods_of_etcd() => AssertRoutes(
        Routes.Methods.Where(static route => route is { IsRead: true, IsOwn: false }),
        """
        KV/Range Watch/Watch Lease/LeaseTimeToLive Lease/LeaseLeases Cluster/MemberList Maintenance/Status Maintenance/HashKV Maintenance/Snapshot
        Auth/AuthStatus Auth/Authenticate Auth/UserGet Auth/UserList Auth/RoleGet Auth/RoleList
        """);

    [Fact]
    public void What_a_console_passes_on_has_a_path_and_one_answer() =>
        Assert.DoesNotContain(Routes.Methods, static route => route.IsForwarded && (route.Json is null || route.Describe().IsServerStreaming));

    [Fact]
    public void Every_method_of_the_protos_has_one_row_with_its_messages()
    {
        IEnumerable<string> declared =
            from type in typeof(Routes).Assembly.GetTypes()
            let file = type.GetProperty("Descriptor", BindingFlags.Public | BindingFlags.Static)?.GetValue(null) as FileDescriptor
            where file is not null && !file.Package.StartsWith("grpc.", StringComparison.Ordinal)
            from service in file.Services
            from method in service.Methods
            select Signature($"/{service.FullName}/{method.Name}", [method.InputType.ClrType, method.OutputType.ClrType]);
        Assert.Equal(declared.Order(), Routes.Methods.Select(SignatureOf).Order());
        Assert.All(Routes.Methods, static route => Assert.Equal(route.RequestType, route.Describe().InputType.ClrType));
    }

    /// <summary>They are not made from the table, because a trimmed program would then keep the messages of all methods.</summary>
    [Fact]
    public void The_public_methods_of_the_client_are_the_rows_of_etcd()
    {
        IEnumerable<string> offered =
            from type in typeof(KvMethods).Assembly.GetExportedTypes()
            where type.Namespace == typeof(KvMethods).Namespace && type != typeof(HealthMethods)
            from property in type.GetProperties()
            let path = (string)property.PropertyType.GetProperty("Path")!.GetValue(property.GetValue(null))!
            select Signature(path, property.PropertyType.GenericTypeArguments);
        Assert.Equal(Routes.Methods.Where(static route => !route.IsOwn).Select(SignatureOf).Order(), offered.Order());
    }

    private static string SignatureOf(MethodRoute route) => Signature(route.Path, route.GetType().GenericTypeArguments);

    private static string Signature(string path, Type[] messages) => $"{path}({messages[0]}) returns ({messages[1]})";

    /// <summary>Methods are named without their package.</summary>
    private static void AssertRoutes(IEnumerable<Route> routes, string expected) =>
        Assert.Equal(expected.Split().Order(), routes.Select(static route => route is MethodRoute ? route.Path.Split('.')[^1] : route.Path).Order());
}
