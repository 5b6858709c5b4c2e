using System.Buffers.Binary;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using Google.Protobuf;
using Tenet.Archive;
using Tenet.Client.Connections;
using Tenet.CommandLine;
using Tenet.Foundation.Checksums;
using Tenet.Foundation.Files;
using Tenet.Foundation.Text;
using Tenet.Protocol.Calls;
using Tenet.Protocol.Tenetpb;
using Tenet.Server;
using Tenet.Server.Features.Pki;
using Tenet.Server.Plans;

namespace Tenet.App.Machines;

/// <summary>The files of <c>--pki-dir</c> (docs/spec/cluster-record.md). Each is replaced atomically, and only its owner can read it.</summary>
internal sealed class PkiDirectory(string directory) : IMachineSecrets
{
    private readonly TaskCompletionSource _compared = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private volatile ClusterRecord? _record;

    public Task Compared => _compared.Task;

    /// <exception cref="IOException">The file cannot be read.</exception>
    public ArchiveKeys Keys => field ??= ArchiveKeys.Read(OsFileSystem.Instance, this[MachineLayout.ArchiveKeys]);

    /// <summary>A damaged copy counts as none. The database has the record too.</summary>
    public ClusterRecord? Record => _record ??= Read(MachineLayout.Record) is { Length: > sizeof(uint) } bytes && IsWhole(bytes)
        ? ClusterRecord.Parser.ParseChecked(bytes.AsSpan(sizeof(uint)))
        : null;

    /// <exception cref="IOException">The file is damaged.</exception>
    public FoundingMark? Mark => Text(MachineLayout.Mark)?.TrimEnd('\n').Split(' ') switch
    {
        null => null,
        [var cluster, var token] when HexId.TryParse(cluster, out ulong id) => new FoundingMark(id, token),
        _ => throw new IOException($"{this[MachineLayout.Mark]} is damaged"),
    };

    public string this[string name] => Path.Combine(directory, name);

    /// <summary>Data that has gone on alone has got the mark by now.</summary>
    public bool HasReplaced(ulong cluster) => Record?.Successions.Any(succession => succession.ReplacedClusterId == cluster) == true && Mark?.ClusterId != cluster;

    public void NoteCompared() => _compared.TrySetResult();

    public void Store(FoundingMark mark) => Write(MachineLayout.Mark, $"{HexId.Text(mark.ClusterId)} {mark.Token}\n");

    public void Store(ClusterRecord record)
    {
        byte[] bytes = [0, 0, 0, 0, .. record.ToByteArray()];
        BinaryPrimitives.WriteUInt32BigEndian(bytes, Crc32C.Compute(bytes.AsSpan(sizeof(uint))));
        Write(MachineLayout.Record, bytes);
        _record = record;
    }

    /// <summary>Makes the key if there is none.</summary>
    /// <exception cref="IOException">The file is no key.</exception>
    public PublicKey PublicKeyOf(string name)
    {
        using ECDsa key = Authority.NewKey();
        try
        {
            if (Text(name) is { } stored)
                key.ImportFromPem(stored);
            else
                Write(name, key.ExportPkcs8PrivateKeyPem() + "\n");
        }
        catch (Exception failure) when (failure is ArgumentException or CryptographicException)
        {
            throw new IOException($"{this[name]} is damaged: delete it to get a new one", failure);
        }

        return new PublicKey(key);
    }

    /// <inheritdoc cref="PublicKeyOf"/>
    public string PinOf(string name) => ClusterCa.PinOf(PublicKeyOf(name));

    /// <summary>The name under which a file waits to replace this one.</summary>
    public static string Staged(string name) => name + ".next";

    /// <summary>True for a file that Tenet makes here, also as a draft. All others are the operator's.</summary>
    public static bool IsOwn(string name)
    {
        string final = Without(Without(name, DurableFile.DraftSuffix), Staged(""));
        bool isFormerKeys = final.StartsWith(MachineLayout.ArchiveKeys + ".", StringComparison.Ordinal) && final.Skip(MachineLayout.ArchiveKeys.Length + 1).All(char.IsAsciiDigit);
        return isFormerKeys || final == ConnectionFile.Name || MachineLayout.PkiFiles.Contains(final);

        static string Without(string name, string suffix) => name.EndsWith(suffix, StringComparison.Ordinal) ? name[..^suffix.Length] : name;
    }

    public bool IsStaged(string name) => OsFileSystem.Instance.FileExists(this[Staged(name)]);

    public void MakeKey(string name)
    {
        using ECDsa key = Authority.NewKey();
        Write(name, key.ExportPkcs8PrivateKeyPem() + "\n");
    }

    /// <summary>Puts those that are staged in place. Nothing slow comes between them, because others read a key and its certificate at any time.</summary>
    public void PutInPlace(params string[] names) => DurableName.Rename(OsFileSystem.Instance, [.. names.Where(IsStaged).Select(name => (this[Staged(name)], this[name]))]);

    /// <returns>Null if there is no such file.</returns>
    public byte[]? Read(string name) => WholeFile.Read(OsFileSystem.Instance, this[name], JoinProtocol.ResponseBytesMax);

    public string? Text(string name) => Read(name) is { } bytes ? Encoding.UTF8.GetString(bytes) : null;

    public void Write(string name, string text) => Write(name, Encoding.UTF8.GetBytes(text));

    public void Write(string name, byte[] content)
    {
        if (!content.AsSpan().SequenceEqual(Read(name)))
            WholeFile.Write(OsFileSystem.Instance, this[name], content);
    }

    private static bool IsWhole(byte[] record) => BinaryPrimitives.ReadUInt32BigEndian(record) == Crc32C.Compute(record.AsSpan(sizeof(uint)));
}
