using System.Text;
using System.Text.Encodings.Web;
using System.Text.Json;
using Tenet.Client.Calls;

namespace Tenet.Client.Connections;

/// <summary>The one description of a connection, for programs and for <c>tenetctl</c> (docs/spec/connection-file.md). An empty path stands for none.</summary>
internal sealed record ConnectionFile
{
    /// <summary>The file's name where Tenet writes it.</summary>
    public const string Name = "connection.json";

    public const int Version = 1;

    private const int BytesMax = 64 * 1024;

    public IReadOnlyList<string> Endpoints { get; init; } = [];

    public string CaCert { get; init; } = "";

    public string Cert { get; init; } = "";

    public string Key { get; init; } = "";

    /// <summary>Another connection file that stands for this one. <see cref="Read"/> follows it.</summary>
    public string Link { get; init; } = "";

    private bool HasTls => CaCert.Length > 0 || Cert.Length > 0;

    /// <summary>Reads a file, or the one of this <see cref="Name"/> in a directory. The paths of the result are absolute.</summary>
    /// <exception cref="ConnectionFileException">The file cannot be read, or is malformed.</exception>
    public static ConnectionFile Read(string path)
    {
        ConnectionFile file = ReadOne(path);
        if (file.Link.Length == 0)
            return file;
        ConnectionFile linked = ReadOne(file.Link);
        return linked.Link.Length == 0 ? linked : throw new ConnectionFileException($"{path} links to {file.Link}, which is a link too. Link to {linked.Link} instead");
    }

    /// <summary>The same, without following a link.</summary>
    /// <exception cref="ConnectionFileException">The file cannot be read, or is malformed.</exception>
    public static ConnectionFile ReadOne(string path)
    {
        if (path.Length == 0 || path.Contains('\0', StringComparison.Ordinal))
            throw new ConnectionFileException("the path of the connection file is empty or malformed");
        path = Directory.Exists(path) ? Path.Combine(path, Name) : path;
        ConnectionFile file = ConnectionFileParser.Parse(Content(path), path);

        // Symbolic links are not resolved: those of a Kubernetes Secret lead into a directory that each update deletes.
        string directory = Path.GetDirectoryName(Path.GetFullPath(path))!;
        return file with { CaCert = Rooted(file.CaCert), Cert = Rooted(file.Cert), Key = Rooted(file.Key), Link = Rooted(file.Link) };

        string Rooted(string named) => named.Length == 0 ? "" : Path.GetFullPath(named, directory);
    }

    /// <summary>True if the endpoint is one of this file's, in any spelling. Only those get its certificate.</summary>
    public bool Has(string endpoint) => EndpointAddress.IsOne(endpoint, out _) && Endpoints.Any(own => PlaceOf(own) == PlaceOf(endpoint));

    public byte[] ToBytes()
    {
        List<string> lines = [$"\"version\": {Version}"];
        if (Link.Length == 0)
            lines.Add($"\"endpoints\": [{string.Join(", ", Endpoints.Select(Quoted))}]");
        (string Name, string Path)[] paths = [("cacert", CaCert), ("cert", Cert), ("key", Key), ("link", Link)];
        lines.AddRange(paths.Where(static one => one.Path.Length > 0).Select(static one => $"\"{one.Name}\": {Quoted(one.Path)}"));
        return Encoding.UTF8.GetBytes($"{{\n  {string.Join(",\n  ", lines)}\n}}\n");
    }

    private static string Quoted(string text) => $"\"{JsonEncodedText.Encode(text, JavaScriptEncoder.UnsafeRelaxedJsonEscaping)}\"";

    private static ReadOnlySpan<byte> Content(string path)
    {
        byte[] bytes = new byte[BytesMax + 1];
        int length;
        try
        {
#pragma warning disable RS0030 // It only reads.
            using FileStream file = new(path, FileMode.Open, FileAccess.Read, FileShare.ReadWrite | FileShare.Delete, bufferSize: 0);
#pragma warning restore RS0030
            length = file.ReadAtLeast(bytes, bytes.Length, throwOnEndOfStream: false);
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            string reason = failure switch
            {
                FileNotFoundException or DirectoryNotFoundException => "no such file or directory",
                UnauthorizedAccessException => "permission denied",
                _ => failure.Message,
            };
            throw new ConnectionFileException($"open {path}: {reason}", failure);
        }

        return length <= BytesMax ? bytes.AsSpan(0, length) : throw new ConnectionFileException($"{path} is larger than 64 KiB, so it is no connection file");
    }

    private (string Root, string? Socket) PlaceOf(string endpoint)
    {
        EndpointAddress address = EndpointAddress.Parse(endpoint, HasTls);
        return ($"{address.Root.Scheme}://{address.Root.Authority}", address.SocketPath);
    }
}

/// <summary>A connection file cannot be used. The message names the file, and the line if there is one.</summary>
internal sealed class ConnectionFileException(string message, Exception? inner = null) : IOException(message, inner);
