namespace Tenet.Interop.Tests.Field;

/// <summary>A test that needs the programs of <c>eng/get-field.sh</c>, and etcdctl.</summary>
[AttributeUsage(AttributeTargets.Method)]
internal sealed class FieldFactAttribute : FactAttribute
{
    public FieldFactAttribute()
    {
        string[] needed = [.. Kubernetes.Needs, .. Patroni.Needs, .. Prometheus.Needs, .. PythonGrpc.Needs];
        Skip = Binaries.Missing() ?? (Array.Find(needed, static path => !Path.Exists(path)) is { } missing ? $"needs {missing}: run eng/get-field.sh" : null);
    }
}

/// <summary>The same for a test whose hosts have a network with a name server.</summary>
[AttributeUsage(AttributeTargets.Method)]
internal sealed class NetworkFieldFactAttribute : FactAttribute
{
    public NetworkFieldFactAttribute() => Skip = new FieldFactAttribute().Skip ?? NameServer.Missing;
}

/// <summary>A test that needs kube-apiserver, kubectl, etcdctl and the given programs.</summary>
[AttributeUsage(AttributeTargets.Method)]
internal sealed class KubernetesFactAttribute : FactAttribute
{
    /// <param name="programs">Paths, or names of programs in PATH.</param>
    public KubernetesFactAttribute(params string[] programs)
    {
        string[] needed = [.. ApiServer.Needs, .. programs.Select(static program => Tool.InPath(program) ?? program)];
        Skip = Binaries.Missing() ?? (Array.Find(needed, static path => !Path.Exists(path)) is { } missing ? $"needs {missing}: run ./dev tools" : null);
    }
}
