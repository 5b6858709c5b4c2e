using System.Text.RegularExpressions;
using Tenet.Archive;
using Tenet.Foundation.Randomness;
using Tenet.Protocol.Tenetpb;

namespace Tenet.Server.Features.Pki;

/// <summary>What a machine needs to join: <c>tenet1.ID.SECRET.PIN@HOST:PORT,…</c>.</summary>
/// <param name="Id">Names the token in lists and logs.</param>
/// <param name="Secret">Is sent only to a member with a certificate of the pinned CA.</param>
/// <param name="Pin">The SHA-256 of the CA's certificate.</param>
/// <param name="Addresses">The members' peer ports.</param>
internal sealed partial record JoinToken(string Id, string Secret, string Pin, IReadOnlyList<Uri> Addresses)
{
    public static readonly TimeSpan DefaultLifetime = TimeSpan.FromHours(1);

    private const int IdBytes = 4;
    private const int SecretBytes = 16;

    public string Text => $"tenet1.{Id}.{Secret}.{Pin}@{string.Join(',', Addresses.Select(static address => $"{address.Host}:{address.Port}"))}";

    public static RecordedToken Create(ArchiveKeys keys, DateTimeOffset expires) => new()
    {
        Id = Convert.ToHexStringLower(SecureRandom.Bytes(IdBytes)),
        Secret = keys.Seal(Convert.ToHexStringLower(SecureRandom.Bytes(SecretBytes))),
        Expires = expires.ToUnixTimeSeconds(),
    };

    public static JoinToken Of(RecordedToken token, ClusterRecord record, ArchiveKeys keys) =>
        new(token.Id, keys.Open(token.Secret), record.Ca.Pin, [.. record.Machines.Where(static machine => machine.AwaitedUntil == 0).Select(static machine => new Uri(machine.PeerUrl))]);

    /// <summary>Finds the token in a text, which may be all that <c>tenet init</c> has printed.</summary>
    /// <returns>Null if there is none.</returns>
    public static JoinToken? Find(string text)
    {
        if (Pattern().Match(text) is not { Success: true, Groups: var parts })
            return null;
        Uri?[] addresses = [.. parts[4].Value.Split(',').Select(static address => Uri.TryCreate($"https://{address}", UriKind.Absolute, out Uri? url) ? url : null)];
        return addresses.Any(static url => url is null) ? null : new JoinToken(parts[1].Value, parts[2].Value, parts[3].Value, [.. addresses.OfType<Uri>()]);
    }

    /// <summary>Keeps the secret out of messages.</summary>
    public override string ToString() => Id;

    [GeneratedRegex(@"tenet1\.([0-9a-f]{8})\.([0-9a-f]{32})\.([0-9a-f]{64})@([-\w.:,\[\]]{1,4096}:[0-9]{1,5})")]
    private static partial Regex Pattern();
}
