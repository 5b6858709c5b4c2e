using System.Collections.Specialized;
using System.Text.Json;
using System.Web;
using Tenet.WebConsole.KeyFiles;

namespace Tenet.WebConsole;

/// <summary>Reads and writes files of keys for the page. It only converts: the page reads and writes the keys themselves, with its user's permissions.</summary>
/// <param name="limits">How large a request may be.</param>
internal sealed class ConsoleFiles(KeyFileLimits limits)
{
    private const string ReadPath = ConsoleSite.Root + "files/read";
    private const string WritePath = ConsoleSite.Root + "files/write";
    private const string Advice = "Use \"tenetctl import\" or \"tenetctl export\" for it.";
    private const string MarkOption = "base64";

    /// <summary>A member has little memory to spare.</summary>
    public static ConsoleFiles ForMember { get; } = new(new KeyFileLimits(4 << 20, 50_000, Advice));

    /// <summary>The limit of <c>tenetctl console</c> is what a browser can handle.</summary>
    public static ConsoleFiles ForTool { get; } = new(new KeyFileLimits(64 << 20, 1_000_000, Advice));

    public static bool Serves(string method, string path) => method == "POST" && path is ReadPath or WritePath;

    /// <summary>Answers a request for which <see cref="Serves"/> is true.</summary>
    /// <param name="path">The path.</param>
    /// <param name="query">The query, as it was sent.</param>
    /// <param name="body">The body. It is not read to its end if it is too large.</param>
    /// <param name="cancellation">Ends the wait for the body.</param>
    public async Task<ConsoleReply> AnswerAsync(string path, string query, Stream body, CancellationToken cancellation)
    {
        NameValueCollection options = HttpUtility.ParseQueryString(query);
        try
        {
            ReadOnlyMemory<byte> bytes = await limits.ReadAsync(body, cancellation);
            return path == ReadPath ? Read(bytes, options) : Write(bytes, options);
        }
        catch (KeyFileException refusal) when (refusal.Problem == KeyFileProblem.MarkInDoubt)
        {
            return Json(400, json =>
            {
                json.WriteNumber("code", 3);
                json.WriteString("message", refusal.Message);
                json.WriteString("option", MarkOption);
            });
        }
        catch (KeyFileException refusal)
        {
            return refusal.Problem == KeyFileProblem.TooLarge ? ConsoleReply.Refusal(413, 8, refusal.Message) : ConsoleReply.Refusal(400, 3, refusal.Message);
        }
    }

    private static ConsoleReply Json(int status, Action<Utf8JsonWriter> writeFields)
    {
        using MemoryStream body = new();
        using (Utf8JsonWriter json = new(body))
        {
            json.WriteStartObject();
            writeFields(json);
            json.WriteEndObject();
        }

        return Reply(status, "application/json", body);
    }

    private static ConsoleReply Reply(int status, string type, MemoryStream body) => new(status, type, body.GetBuffer().AsMemory(0, (int)body.Length), IsGzip: false);

    private static ConsoleReply Write(ReadOnlyMemory<byte> request, NameValueCollection options)
    {
        KeyFileFormat format = KeyFileReader.FormatOf($".{options["format"]}") ?? throw new KeyFileException("The format must be json or yaml.");
        using MemoryStream file = new();
        using (KeyFileWriter writer = new(file, format, isContinued: options["continued"] == "1"))
        {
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
        }

        return Reply(200, format == KeyFileFormat.Json ? "application/json" : "application/yaml", file);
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

    private ConsoleReply Read(ReadOnlyMemory<byte> bytes, NameValueCollection options)
    {
        MarkMeaning meaning = Base64Marks.MeaningOf(options[MarkOption] ?? "") ?? throw new KeyFileException($"The option {MarkOption} must be text or bytes.");
        KeyFile file = KeyFileReader.Read(bytes, options["name"] ?? "", limits, meaning);
        return Json(200, json =>
        {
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
        });
    }
}
