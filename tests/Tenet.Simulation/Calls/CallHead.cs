using Google.Protobuf;
using Tenet.Protocol.Calls;
using Tenet.Protocol.Etcdserverpb;
using Tenet.Protocol.Tenetpb;
using Tenet.Protocol.V3lockpb;

namespace Tenet.Simulation.Calls;

/// <summary>What a client says at the start of a call, and how it will read.</summary>
/// <param name="Path">The row of the method table.</param>
/// <param name="Token">The token of its login; null without one.</param>
/// <param name="Pace">How fast it reads.</param>
internal sealed record CallHead(string Path, string? Token, Pace Pace)
{
    public const string RangeStream = "/etcdserverpb.KV/RangeStream";
    public const string Watch = "/etcdserverpb.Watch/Watch";

    private static readonly Dictionary<Type, string> Paths = new[] { PutRequest.Descriptor.File, LockRequest.Descriptor.File, PrefixQuota.Descriptor.File, SpaceRequest.Descriptor.File }
        .SelectMany(static file => file.Services)
        .SelectMany(static service => service.Methods)
        .Select(static method => (method.InputType.ClrType, Path: $"/{method.Service.FullName}/{method.Name}"))
        .Where(static method => method.Path != RangeStream)
        .Append((ClrType: typeof(TicketRequest), Routes.Ticket.Path))
        .ToDictionary();

    /// <summary>The writes of keys and leases, each with the method that takes it with an ID.</summary>
    private static readonly Dictionary<string, string> OncePaths =
        new MethodRoute[] { Routes.PutOnce, Routes.DeleteRangeOnce, Routes.TxnOnce, Routes.CompactOnce, Routes.LeaseGrantOnce, Routes.LeaseRevokeOnce }
            .ToDictionary(static once => once.StandsFor!.Path, static once => once.Path);

    /// <summary>The metadata of a write with an ID.</summary>
    public (string Id, string Ticket, bool IsRepeat)? Write { get; init; }

    /// <summary>How long the call is held up on its way, as in a proxy.</summary>
    public TimeSpan LateBy { get; init; }

    /// <summary>True if the member learns only much later that the client has given up.</summary>
    public bool IsCancelledLate { get; init; }

    public bool IsWrite => Write is not null || OncePaths.ContainsKey(Path);

    /// <summary>The method that takes this request with an ID; null if there is none.</summary>
    public static string? OncePathOf(IMessage request) => OncePaths.GetValueOrDefault(PathOf(request));

    public string? Header(string name) => name switch
    {
        "token" => Token,
        WriteMetadata.Id => Write?.Id,
        WriteMetadata.Ticket => Write?.Ticket,
        WriteMetadata.Repeat when Write is { IsRepeat: true } => "true",
        _ => null,
    };

    /// <summary>The method that takes this request. For a range, the unary one.</summary>
    public static string PathOf(IMessage request) => Paths[request.GetType()];
}

/// <summary>How fast a client reads.</summary>
/// <param name="PieceBytes">Its window: the size of the pieces of a large answer.</param>
/// <param name="PauseChance">How often it pauses after a piece, or after a message of a stream.</param>
/// <param name="PauseMax">Its longest pause.</param>
internal sealed record Pace(int PieceBytes, double PauseChance, TimeSpan PauseMax)
{
    public static Pace Prompt { get; } = new(64 * 1024, 0, TimeSpan.Zero);
}
