using System.Collections.Frozen;
using System.Diagnostics.CodeAnalysis;
using Tenet.Protocol.Calls;
using Tenet.Protocol.Errors;

namespace Tenet.Rpc.Calls;

/// <summary>The handlers of a method table, by path. Each is created at its first call: creating all of them would be a third of the cost of a start.</summary>
internal sealed class CallHandlers
{
    private readonly RpcMetrics _metrics;
    private readonly FrozenDictionary<string, Row> _rows;

    public CallHandlers(IReadOnlyList<Method> methods, RpcMetrics metrics)
    {
        _metrics = metrics;
        _rows = methods.ToFrozenDictionary(static method => method.Path, static method => new Row(method), StringComparer.Ordinal);
        Services = methods.Select(static method => method.Service).ToFrozenSet(StringComparer.Ordinal);
    }

    /// <summary>The services that exist, for the wording of refusals.</summary>
    public FrozenSet<string> Services { get; }

    /// <summary>Creates the handlers of all methods, so that their counters exist.</summary>
    public void MakeAll()
    {
        foreach (Row row in _rows.Values)
            HandlerOf(row);
    }

    public bool TryGet(string path, [NotNullWhen(true)] out CallHandler? handler)
    {
        handler = _rows.TryGetValue(path, out Row? row) ? HandlerOf(row) : null;
        return handler is not null;
    }

    /// <summary>The row of a path.</summary>
    public Method? MethodOf(string path) => _rows.GetValueOrDefault(path)?.Method;

    /// <summary>The refusal for a path that is not in the method table.</summary>
    public EtcdError RefusalFor(string path)
    {
        int slash = path.LastIndexOf('/');
        if (slash <= 0)
            return Refusals.MalformedPath(path);
        string service = path[1..slash];
        return Services.Contains(service) ? Refusals.UnknownMethod(service, path[(slash + 1)..]) : Refusals.UnknownService(service);
    }

    // Two threads may both create a handler. That is harmless: both handlers use the same metric series.
    private CallHandler HandlerOf(Row row) => row.Handler ??= CallHandler.Of(row.Method, _metrics);

    private sealed class Row(Method method)
    {
        public Method Method => method;

        public CallHandler? Handler { get; set; }
    }
}
