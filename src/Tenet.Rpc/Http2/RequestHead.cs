using System.Buffers;

namespace Tenet.Rpc.Http2;

/// <summary>The header block of a request. The object is reused if a caller repeats a block, so the application caches its parsed form here.</summary>
internal sealed class RequestHead
{
    /// <summary>The memory of a field without its text.</summary>
    private const int FieldBytes = 16;

    /// <summary>The characters that are forbidden in a value: control characters other than tab.</summary>
    private static readonly SearchValues<char> s_forbidden = SearchValues.Create([.. Enumerable.Range(0, 32).Where(static code => code != '\t').Select(static code => (char)code), '\x7f']);

    private static readonly SearchValues<char> s_name = SearchValues.Create("!#$%&'*+-.^_`|~0123456789abcdefghijklmnopqrstuvwxyz");

    private readonly HeaderField[] _fields;

    public RequestHead(List<HeaderField> fields)
    {
        _fields = [.. fields];
        bool pseudo = true;
        foreach (HeaderField field in _fields)
        {
            if (field.Name.StartsWith(':'))
                IsMalformed |= !pseudo || !TakePseudo(field);
            else
                pseudo = false;
            // HTTP/1's connection headers are forbidden in HTTP/2 (RFC 9113, 8.2.2); grpc-go checks for this one.
            IsMalformed |= !pseudo && (!IsName(field.Name) || field.Name == "connection");
            IsMalformed |= field.Value.AsSpan().ContainsAny(s_forbidden);
            Bytes += FieldBytes + (field.Name.Length + field.Value.Length) * sizeof(char);
        }

        Token = Find("token") ?? Find("authorization");
    }

    /// <summary>The fields, in the order in which they came.</summary>
    public ReadOnlySpan<HeaderField> Fields => _fields;

    /// <summary>Whether it breaks HTTP/2's rules for names, values and their order.</summary>
    public bool IsMalformed { get; private set; }

    /// <summary>About the memory that it uses.</summary>
    public int Bytes { get; }

    /// <summary>The caller's credentials, not verified; null if it has sent none.</summary>
    public string? Token { get; }

    public string? Method { get; private set; }

    public string? Scheme { get; private set; }

    public string? Path { get; private set; }

    public string? Authority { get; private set; }

    /// <summary>The application's parsed form of the headers.</summary>
    public object? Meaning { get; set; }

    /// <summary>The first value of a name (in lower case); null if there is none.</summary>
    public string? Find(string name)
    {
        foreach (HeaderField field in _fields)
        {
            if (field.Name == name)
                return field.Value;
        }

        return null;
    }

    private static bool IsName(string name) => name.Length > 0 && !name.AsSpan().ContainsAnyExcept(s_name);

    private bool TakePseudo(HeaderField field)
    {
        switch (field.Name)
        {
            case ":method" when Method is null:
                Method = field.Value;
                return true;
            case ":scheme" when Scheme is null:
                Scheme = field.Value;
                return true;
            case ":path" when Path is null:
                Path = field.Value;
                return true;
            case ":authority" when Authority is null:
                Authority = field.Value;
                return true;
            default:
                return false;
        }
    }
}
