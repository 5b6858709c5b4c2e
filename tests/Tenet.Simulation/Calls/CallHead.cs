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
        .ToDictionary();

    /// <summary>The writes of keys and leases, each with the method that takes it with an ID.</summary>
    private static readonly Dictionary<string, string> OncePaths =
        new MethodRoute[] { Routes.PutOnce, Routes.DeleteRangeOnce, Routes.TxnOnce, Routes.CompactOnce, Routes.LeaseGrantOnce, Routes.LeaseRevokeOnce }
            .ToDictionary(static once => once.StandsFor!.Path, static once => once.Path);

    public bool IsWrite => OncePaths.ContainsKey(Path);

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
