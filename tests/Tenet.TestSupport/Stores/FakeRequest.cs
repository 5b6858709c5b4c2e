using System.Collections.Specialized;
using System.Text;
using System.Web;

namespace Tenet.TestSupport.Stores;

/// <summary>A request to a <see cref="FakeServer"/>, with the means to answer it well or badly.</summary>
internal sealed class FakeRequest
{
    private readonly Stream _connection;
    private readonly CancellationToken _stop;
    private byte[]? _body;

    private FakeRequest(Stream connection, string[] lines, CancellationToken stop)
    {
        (_connection, _stop) = (connection, stop);
        string[] words = lines[0].Split(' ');
        Uri url = new(new Uri("http://127.0.0.1"), words[1]);
        (Method, Target) = (words[0], words[1]);
        Key = string.Join('/', Uri.UnescapeDataString(url.AbsolutePath).Split('/').Skip(2));
        Query = HttpUtility.ParseQueryString(url.Query);
        foreach (string[] header in lines.Skip(1).Select(static line => line.Split(':', 2, StringSplitOptions.TrimEntries)))
            Headers[header[0]] = header[1];
    }

    public string Method { get; }

    /// <summary>The path and the query, as they were sent.</summary>
    public string Target { get; }

    /// <summary>The path without its first part, which is the bucket or the container.</summary>
    public string Key { get; }

    public NameValueCollection Query { get; }

    public NameValueCollection Headers { get; } = [];

    /// <summary>The access key that has signed the request, or null.</summary>
    public string? Signer => Headers["Authorization"]?.Split("Credential=")[1].Split('/')[0];

    /// <summary>The bearer token of the request, or null.</summary>
    public string? Token => Headers["Authorization"]?.Split(' ') is ["Bearer", var token] ? token : null;

    /// <summary>The parameters of a request to a token service, once the body has been read; otherwise none.</summary>
    public NameValueCollection Form =>
        HttpUtility.ParseQueryString(Headers["Content-Type"]?.Contains("form-urlencoded", StringComparison.Ordinal) == true ? Encoding.UTF8.GetString(_body ?? []) : "");

    /// <summary>The server carries the request out, and then does this in place of its answer.</summary>
    public Action<FakeRequest>? InsteadOfAnswer { get; set; }

    /// <summary>Only so many bytes of the answer's body are sent. Then the connection is closed, or hangs if <see cref="HangsAtCut"/>.</summary>
    public int? Cut { get; set; }

    public bool HangsAtCut { get; set; }

    public bool IsAnswered { get; private set; }

    /// <summary>Reads the head of the next request; null at the end of the connection.</summary>
    public static FakeRequest? Read(Stream connection, CancellationToken stop)
    {
        StringBuilder head = new();
        while (head is not [.., '\r', '\n', '\r', '\n'])
        {
            if (connection.ReadByte() is not (>= 0 and int next))
                return null;
            head.Append((char)next);
        }

        return new FakeRequest(connection, head.ToString().Split("\r\n", StringSplitOptions.RemoveEmptyEntries), stop);
    }

    /// <summary>Reads the body, with a pause after each 32 kB.</summary>
    public byte[] Body(TimeSpan pause = default)
    {
        if (_body is not null)
            return _body;
        if (Headers["Expect"] is not null)
            Send("HTTP/1.1 100 Continue\r\n\r\n");
        byte[] body = new byte[int.Parse(Headers["Content-Length"] ?? "0", null)];
        for (int at = 0; at < body.Length; at += 32 << 10)
        {
            _connection.ReadExactly(body, at, Math.Min(32 << 10, body.Length - at));
            Pause(pause);
        }

        return _body = body;
    }

    public void Send(string text) => _connection.Write(Encoding.UTF8.GetBytes(text));

    public void Answer(int status, string body = "", params string[] headers) => Answer(status, Encoding.UTF8.GetBytes(body), headers);

    public void Answer(int status, byte[] body, params string[] headers)
    {
        Body();
        if (InsteadOfAnswer is { } instead)
        {
            InsteadOfAnswer = null;
            instead(this);
            return;
        }

        Send($"HTTP/1.1 {status} -\r\nContent-Length: {body.Length}\r\n{string.Concat(headers.Select(static header => header + "\r\n"))}\r\n");
        _connection.Write(body, 0, Math.Min(Cut ?? body.Length, body.Length));
        if (Cut < body.Length && HangsAtCut)
            Hang();
        if (Cut < body.Length)
            throw new IOException("the connection is dropped");
        IsAnswered = true;
    }

    public void Refuse(int status, string code, string message = "refused") => Answer(status, $"<Error><Code>{code}</Code><Message>{message}</Message></Error>");

    /// <summary>Makes the server slow.</summary>
    public void Pause(TimeSpan time)
    {
        if (_stop.WaitHandle.WaitOne(time))
            throw new IOException("the server has stopped");
    }

    /// <summary>Does nothing more until the server stops.</summary>
    public void Hang() => Pause(Timeout.InfiniteTimeSpan);
}
