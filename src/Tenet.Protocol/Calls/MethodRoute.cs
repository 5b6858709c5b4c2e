using Google.Protobuf;
using Google.Protobuf.Reflection;
using Tenet.Foundation;
using Tenet.Protocol.Tenetpb;

namespace Tenet.Protocol.Calls;

/// <summary>The row of a gRPC method. It adds what the transports, the console and the proxy need.</summary>
internal abstract class MethodRoute(string path, Right right, int bodyBytesMax, AuditClass audit) : Route(path, right, bodyBytesMax, audit)
{
    /// <summary>Its path at the JSON gateway; null for none. The console's page can call only methods that have one.</summary>
    public string? Json { get; init; }

    /// <summary>Another path that etcd's gateway has for it. The console does not use it.</summary>
    public string? SecondJson { get; init; }

    /// <summary>True if a read-only console may call it, and any console may send it again. It must change nothing.</summary>
    public bool IsRead { get; init; }

    /// <summary>True if a member's console may pass it on to another member. The answer is held in memory as a whole, so it must be small.</summary>
    public bool IsForwarded { get; init; }

    /// <summary>True if its caller will stay connected. A connection in a reserve needs a slot for that.</summary>
    public bool KeepsConnection { get; init; }

    /// <summary>The fields of its request that are messages.</summary>
    public Nesting Nesting { get; init; } = Nesting.None;

    /// <summary>For a write with an ID: the row of etcd's method. The gate, the audit log and the metrics see only that one.</summary>
    public MethodRoute? StandsFor { get; init; }

    /// <summary>True if etcd does not have it.</summary>
    public bool IsOwn => Path.StartsWith("/tenetpb.", StringComparison.Ordinal);

    /// <summary>The full name of its service: <c>etcdserverpb.KV</c>.</summary>
    public string Service => Path[1..Path.LastIndexOf('/')];

    public abstract Type RequestType { get; }

    /// <summary>Finds the method in its .proto file. The first use of a file builds all its descriptors, which takes time and memory.</summary>
    public abstract MethodDescriptor Describe();

    /// <summary>Searches the file that declares a message.</summary>
    protected MethodDescriptor? FindBeside(IMessage message)
    {
        ServiceDescriptor? service = message.Descriptor.File.Services.FirstOrDefault(one => one.FullName == Service);
        return service?.FindMethodByName(Path[(Path.LastIndexOf('/') + 1)..]);
    }
}

/// <summary>The row of a gRPC method with the types of its messages, so that the compiler checks handlers and callers.</summary>
internal sealed class Route<TRequest, TResponse> : MethodRoute
    where TRequest : class, IMessage<TRequest>, new()
    where TResponse : class, IMessage<TResponse>, new()
{
    /// <summary>Adds the row to a table, so that no second list has to name it.</summary>
    public Route(List<MethodRoute> table, string path, Right right, int bodyBytesMax, AuditClass audit)
        : base(path, right, bodyBytesMax, audit) => table.Add(this);

    /// <summary>Gives the <c>key</c> of its audit line. A call of <see cref="AuditClass.Read"/> is recorded if this overlaps an audited prefix.</summary>
    public Func<TRequest, ByteString>? AuditedPrefix { get; init; }

    /// <summary>Gives the <c>detail</c> of its audit line. That must never have a value, a password or a token.</summary>
    public Func<TRequest, string>? AuditedDetail { get; init; }

    public override Type RequestType => typeof(TRequest);

    /// <summary>Adds the row of the same write with an ID.</summary>
    public Route<TRequest, TResponse> Once(List<MethodRoute> table) => new(table, $"/tenetpb.Once{Path[Path.LastIndexOf('/')..]}", Right, BodyBytesMax, Audit)
    {
        StandsFor = this,
        IsCheckedLate = IsCheckedLate,
        IsQuick = IsQuick,
        KeepsConnection = KeepsConnection,
        Nesting = Nesting,
    };

    public override MethodDescriptor Describe() =>
        FindBeside(StandsFor is null ? new TRequest() : new TicketRequest()) ?? FindBeside(new TResponse()) ?? throw new InvariantException($"{Path} is not in the .proto file of its request or its response");

    public override ByteString? AuditedPrefixOf(IMessage? request) => request is TRequest typed ? AuditedPrefix?.Invoke(typed) : null;

    public override string? AuditedDetailOf(IMessage? request) => request is TRequest typed ? AuditedDetail?.Invoke(typed) : null;
}
