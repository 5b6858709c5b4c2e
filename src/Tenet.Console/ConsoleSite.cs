using System.Collections.Concurrent;
using System.IO.Compression;
using System.Net;
using System.Text;
using Tenet.Json;

namespace Tenet.WebConsole;

/// <summary>
/// Serves the files of the console, and decides which requests of its page are passed on to the JSON gateway. It ignores requests of other programs.
/// </summary>
/// <param name="mode">What the console may do.</param>
/// <param name="authenticationIsOn">Returns true if users currently have to sign in. If not, the console is only for callers on the same machine.</param>
internal sealed class ConsoleSite(ConsoleMode mode, Func<bool> authenticationIsOn)
{
    /// <summary>
    /// The header in each request of the page. Browsers let a page of another site send it only if the server allows that, and no server does.
    /// </summary>
    public const string Header = "Tenet-Console";

    /// <summary>Files and data of the console are below this path; the page itself is at <c>/</c>.</summary>
    public const string Root = "/console/";

    /// <summary>The samples for the charts.</summary>
    public const string Samples = Root + "samples";

    /// <summary>The routes of <see cref="ConsoleUndo"/> are below this path.</summary>
    public const string Undo = Root + "undo/";

    /// <summary>The only one of them that changes keys.</summary>
    public const string Write = Undo + "write";

    /// <summary>The files that the build has bundled with npm packages have names that start with this. A build without Node.js has none.</summary>
    public const string Bundles = "bundles/";

    private const string Page = "index.html";
    private const string LastSlash = "last-slash.js";
    private const string OtherMembers = Root + "at/";

    private readonly ConcurrentDictionary<string, ConsoleReply> _files = new(StringComparer.Ordinal);

    /// <summary>Headers of every answer of the console: nothing from other hosts, no script or style in the page, no frame around it.</summary>
    public static IReadOnlyList<KeyValuePair<string, string>> Headers { get; } =
    [
        new("Content-Security-Policy", "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self' blob:; connect-src 'self'; "
            + "base-uri 'none'; form-action 'none'; frame-ancestors 'none'; require-trusted-types-for 'script'; trusted-types 'none'"),
        new("X-Frame-Options", "DENY"),
        new("X-Content-Type-Options", "nosniff"),
        new("Referrer-Policy", "no-referrer"),
        new("Cross-Origin-Opener-Policy", "same-origin"),
        new("Cross-Origin-Resource-Policy", "same-origin"),
        new("Cache-Control", "no-cache"),
    ];

    /// <summary>The page names all its modules, so a browser loads them at once instead of one after another as they import each other. Bundles are loaded on demand.</summary>
    private static string Modules => string.Concat(typeof(ConsoleSite).Assembly.GetManifestResourceNames()
        .Where(static name => name.EndsWith(".js", StringComparison.Ordinal) && !name.StartsWith(Bundles, StringComparison.Ordinal))
        .Select(static name => $"<link rel=\"modulepreload\" href=\"console/{name}\">"));

    /// <summary>
    /// Answers a request for the page or one of its files, and refuses calls that the page may not make. Null means that the request is passed on.
    /// </summary>
    public ConsoleReply? Answer(in ConsoleRequest request)
    {
        bool isFile = request.Path.StartsWith(Root, StringComparison.Ordinal);
        bool isPage = request.Path == "/" && request.Method == "GET" && request.Accept.Contains("text/html", StringComparison.OrdinalIgnoreCase);
        // A query alone is the only relative address that stays below a proxy's sub-path which was typed without its last slash.
        if (mode != ConsoleMode.Off && request is { Path: "/", Method: "GET", Query: "?console/" + LastSlash })
            return File(LastSlash);
        if (mode == ConsoleMode.Off || !(isFile || isPage || request.IsFromPage))
            return null;
        if (!authenticationIsOn() && !(request.IsLocal && IsLoopback(request.Host)))
        {
            return ConsoleReply.Text(403, "The console needs no sign-in while authentication is off, so it is only served to browsers on the same machine, at http://localhost or http://127.0.0.1. "
                + "Enable authentication, or run \"tenetctl console\" on your own machine.");
        }

        if (isPage)
            return File(Page);
        if (isFile && !request.IsFromPage)
            return request.Method is "GET" or "HEAD" ? File(request.Path[Root.Length..]) : null;
        string call = CallOf(request.Path, out _);
        bool changes = call == Write || (call.StartsWith("/v3", StringComparison.Ordinal) && !IsRead(call));
        return mode == ConsoleMode.Read && changes
            ? ConsoleReply.Refusal(403, 7, "This console is read-only. To change data, start tenet with --console=write, or tenetctl console with --write.")
            : null;
    }

    /// <summary>Whether a call changes nothing, so that it can be sent again.</summary>
    public static bool IsRead(string call) => GatewayBindings.IsRead(call);

    /// <summary>The call that a path stands for, and the id of the member that is to answer it: <c>/console/at/ID/v3/…</c>. The id is empty for this member.</summary>
    public static string CallOf(string path, out string member)
    {
        member = "";
        if (!path.StartsWith(OtherMembers, StringComparison.Ordinal) || path.IndexOf('/', OtherMembers.Length) is not (> 0 and var slash))
            return path;
        member = path[OtherMembers.Length..slash];
        return path[slash..];
    }

    /// <summary>
    /// True for localhost and loopback addresses. Another site can point its own name at this machine (DNS rebinding), but cannot use these names.
    /// </summary>
    private static bool IsLoopback(string host)
    {
        string name = host.EndsWith(']') ? host : host.LastIndexOf(':') is var colon and >= 0 ? host[..colon] : host;
        return name.Equals("localhost", StringComparison.OrdinalIgnoreCase) || (IPAddress.TryParse(name.Trim('[', ']'), out IPAddress? address) && IPAddress.IsLoopback(address));
    }

    /// <summary>Gets a file. Missing names are not cached, because a caller can request any number of them.</summary>
    private ConsoleReply? File(string name)
    {
        if (!_files.TryGetValue(name, out ConsoleReply? file) && (file = Load(name)) is not null)
            _files[name] = file;
        return file;
    }

    /// <summary>Compresses a file when it is first asked for, which takes milliseconds.</summary>
    private ConsoleReply? Load(string name)
    {
        using Stream? file = name.Length == 0 ? null : typeof(ConsoleSite).Assembly.GetManifestResourceStream(name);
        if (file is null)
            return null;
        using StreamReader reader = new(file);
        string text = reader.ReadToEnd();
        // Only the page is a template. Braces in a script stay as they are.
        if (name == Page)
            text = text.Replace("{{mode}}", mode == ConsoleMode.Write ? "write" : "read", StringComparison.Ordinal).Replace("{{modules}}", Modules, StringComparison.Ordinal);
        using MemoryStream compressed = new();
        using (GZipStream gzip = new(compressed, CompressionLevel.Optimal))
            gzip.Write(Encoding.UTF8.GetBytes(text));
        return new ConsoleReply(200, ContentTypeOf(name), compressed.ToArray(), IsGzip: true);
    }

    private static string ContentTypeOf(string name) => Path.GetExtension(name) switch
    {
        ".html" => "text/html; charset=utf-8",
        ".css" => "text/css; charset=utf-8",
        ".json" => "application/json",
        ".js" => "text/javascript; charset=utf-8",
        _ => "image/svg+xml",
    };
}
