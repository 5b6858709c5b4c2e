using Tenet.Fuzz.Parsers;
using Tenet.Fuzz.Targets;

namespace Tenet.Fuzz;

/// <summary>All targets, by their names on the command line.</summary>
internal static class FuzzTargets
{
    public static IReadOnlyDictionary<string, Func<FuzzTarget>> All { get; } = new Dictionary<string, Func<FuzzTarget>>
    {
        ["codecs"] = static () => new CodecTarget(),
        ["calls"] = static () => new CallTarget(),
        ["http2"] = static () => new Http2Target(),
        ["frames"] = static () => new FrameTarget(),
        ["headers"] = static () => new HeaderTarget(),
        ["json"] = static () => new JsonTarget(),
        ["key-files"] = static () => new KeyFileTarget(),
        ["peer-frames"] = static () => new PeerFrameTarget(),
        ["peer-port"] = static () => new PeerPortTarget(),
        ["wal"] = static () => new WalTarget(),
        ["db"] = static () => new DatabaseTarget(),
        ["snap"] = static () => new SnapshotFileTarget(),
        ["restart"] = static () => new RestartTarget(),
        ["certificates"] = static () => new CertificateTarget(),
        ["tokens"] = static () => new TokenTarget(),
        ["network"] = static () => new NetworkTarget(),
        ["archive"] = static () => new ArchiveFormatTarget(),
        ["side-files"] = static () => new SideFileTarget(),
        ["values"] = static () => new ValueTarget(),
        ["settings"] = static () => new SettingsTarget(),
        ["arguments"] = static () => new ArgumentTarget(),
    };
}
