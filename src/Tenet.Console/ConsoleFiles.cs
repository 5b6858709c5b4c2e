using System.Collections.Specialized;
using System.Text;
using System.Text.Json;
using System.Web;
using Tenet.KeyFiles;

namespace Tenet.WebConsole;

/// <summary>Reads and writes files of keys for the page. It only converts: the page reads and writes the keys themselves, with its user's permissions.</summary>
/// <param name="limits">How large a request may be.</param>
internal sealed class ConsoleFiles(KeyFileLimits limits)
{
    private const string ReadPath = ConsoleSite.Root + "files/read";
    private const string WritePath = ConsoleSite.Root + "files/write";
    private const string Advice = "Use \"tenetctl import\" or \"tenetctl export\" for it.";
    private const string MarkOption = "base64";

    /// <summary>The limit of <c>tenetctl console</c> is what a browser can handle.</summary>
    public static ConsoleFiles ForTool { get; } = new(new KeyFileLimits(64 << 20, 1_000_000, Advice));

    /// <summary>The worst request needs about 15 times its size, so a member takes 1 MiB for each 40 MiB of its heap, and 4 MiB at most.</summary>
    public static ConsoleFiles ForMember(long heapBytes)
    {
        int mebibytes = (int)Math.Clamp(heapBytes / (40 << 20), 1, 4);
        return new(new KeyFileLimits(mebibytes << 20, mebibytes * 12_500, Advice));
    }

    public static bool Serves(string method, string path) => method == "POST" && path is ReadPath or WritePath;

    /// <summary>The refusal for a request that declares a body above the limit; null for any other.</summary>
    public ConsoleReply? RefuseLength(long? declaredBytes) => declaredBytes > limits.BytesMax ? ConsoleReply.Refusal(413, 8, limits.TooManyBytes().Message) : null;

    /// <summary>Answers a request for which <see cref="Serves"/> is true.</summary>
    /// <param name="path">The path.</param>
    /// <param name="query">The query, as it was sent.</param>
    /// <param name="body">The body. It is not read to its end if it is too large.</param>
    /// <param name="cancellation">Ends the wait for the body.</param>
    public async Task<ConsoleReply> AnswerAsync(string path, string query, Stream body, CancellationToken cancellation)
    {
        using MemoryStream answer = new();
        ConsoleReply reply = await AnswerAsync(path, query, body, answer, cancellation);
        return reply.Status == 200 ? reply with { Body = answer.GetBuffer().AsMemory(0, (int)answer.Length) } : reply;
    }

    /// <summary>The same, but the body of an answer with status 200 goes to <paramref name="answer"/>. After a refusal, what that got is void.</summary>
    public async Task<ConsoleReply> AnswerAsync(string path, string query, Stream body, Stream answer, CancellationToken cancellation)
    {
        NameValueCollection options = HttpUtility.ParseQueryString(query);
        try
        {
            ReadOnlyMemory<byte> bytes = await limits.ReadAsync(body, cancellation);
            KeyFileFormat format = path == ReadPath ? Read(bytes, options, answer) : Write(bytes, options, answer);
            return new ConsoleReply(200, format == KeyFileFormat.Json ? "application/json" : "application/yaml", default, IsGzip: false);
        }
        catch (KeyFileException refusal)
        {
            return refusal.Problem switch
            {
                KeyFileProblem.TooLarge => ConsoleReply.Refusal(413, 8, refusal.Message),
                KeyFileProblem.MarkInDoubt => AskingForMeaning(refusal.Message),
                _ => ConsoleReply.Refusal(400, 3, refusal.Message),
            };
        }
    }

    private static ConsoleReply AskingForMeaning(string message) =>
        new(400, "application/json", Encoding.UTF8.GetBytes($"{{\"code\":3,\"message\":\"{JsonEncodedText.Encode(message)}\",\"option\":\"{MarkOption}\"}}"), IsGzip: false);

    private static KeyFileFormat Write(ReadOnlyMemory<byte> request, NameValueCollection options, Stream answer)
    {
        KeyFileFormat format = KeyFileReader.FormatOf($".{options["format"]}") ?? throw new KeyFileException("The format must be json or yaml.");
        using KeyFileWriter writer = new(answer, format, isContinued: options["continued"] == "1");
        try
        {
            WriteEntries(request.Span, writer);
        }
        catch (Exception problem) when (problem is JsonException or FormatException or InvalidOperationException)
        {
            throw new KeyFileException("The request must be {\"entries\":[{\"key\":…,\"value\":…}]}, with keys and values in base64.");
        }

        if (options["more"] != "1")
            writer.Complete();
        return format;
    }

    /// <summary>Goes through the request without a tree of it, which could be many times as large.</summary>
    private static void WriteEntries(ReadOnlySpan<byte> request, KeyFileWriter writer)
    {
        Utf8JsonReader json = new(request);
        Expect(ref json, JsonTokenType.StartObject);
        Expect(ref json, JsonTokenType.PropertyName);
        if (!json.ValueTextEquals("entries"u8))
            throw new JsonException();
        Expect(ref json, JsonTokenType.StartArray);
        while (json.Read() && json.TokenType == JsonTokenType.StartObject)
            WriteEntry(ref json, writer);
        if (json.TokenType != JsonTokenType.EndArray)
            throw new JsonException();
        Expect(ref json, JsonTokenType.EndObject);
    }

    private static void WriteEntry(ref Utf8JsonReader json, KeyFileWriter writer)
    {
        (byte[] key, byte[] value) = ([], []);
        while (json.Read() && json.TokenType == JsonTokenType.PropertyName)
        {
            (bool isKey, bool isValue) = (json.ValueTextEquals("key"u8), json.ValueTextEquals("value"u8));
            json.Skip();
            if (isKey)
                key = json.GetBytesFromBase64();
            else if (isValue)
                value = json.GetBytesFromBase64();
        }

        writer.Write(key.Length > 0 ? key : throw new JsonException(), value);
    }

    private static void Expect(ref Utf8JsonReader json, JsonTokenType type)
    {
        if (!json.Read() || json.TokenType != type)
            throw new JsonException();
    }

    private KeyFileFormat Read(ReadOnlyMemory<byte> bytes, NameValueCollection options, Stream answer)
    {
        MarkMeaning meaning = Base64Marks.MeaningOf(options[MarkOption] ?? "") ?? throw new KeyFileException($"The option {MarkOption} must be text or bytes.");
        KeyFile file = KeyFileReader.Read(bytes, options["name"] ?? "", limits, meaning);
        using Utf8JsonWriter json = new(answer);
        json.WriteStartObject();
        json.WriteStartArray("entries");
        foreach (KeyFileEntry entry in file.Entries)
        {
            json.WriteStartObject();
            json.WriteBase64String("key", entry.Key);
            json.WriteBase64String("value", entry.Value);
            json.WriteNumber("line", entry.Line);
            json.WriteEndObject();
            json.Flush();
        }

        json.WriteEndArray();
        json.WriteStartArray("notes");
        foreach (string note in file.Notes)
            json.WriteStringValue(note);
        json.WriteEndArray();
        json.WriteStartArray("replaced");
        foreach (byte[] name in file.Replaced)
            json.WriteBase64StringValue(name);
        json.WriteEndArray();
        json.WriteEndObject();
        return KeyFileFormat.Json;
    }
}
