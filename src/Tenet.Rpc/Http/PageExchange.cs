using System.IO.Pipelines;
using System.Net;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.Extensions.Primitives;
using Tenet.Foundation.Logging;
using Tenet.Rpc.Http2;

namespace Tenet.Rpc.Http;

/// <summary>Adapts an HTTP/2 request for a page to the ASP.NET Core features that pages use.</summary>
internal sealed class PageExchange : IHttpResponseBodyFeature, IRequestBodyPipeFeature, IHttpRequestLifetimeFeature
{
    private readonly Http2Stream _stream;
    private readonly PageResponse _response = new();
    private readonly FeatureCollection _features;

    private PageExchange(Http2Stream stream)
    {
        _stream = stream;
        Stream = new PageBody(stream, StartAsync);
        Reader = PipeReader.Create(Stream);
        Writer = PipeWriter.Create(Stream);
        RequestAborted = stream.Cancellation.Token;
        _features = new FeatureCollection(stream.Connection.Features);
        _features.Set<IHttpRequestFeature>(RequestOf(stream.Head));
        _features.Set<IHttpResponseFeature>(_response);
        _features.Set<IHttpResponseBodyFeature>(this);
        _features.Set<IRequestBodyPipeFeature>(this);
        _features.Set<IHttpRequestLifetimeFeature>(this);
        if (stream.Connection.Remote is IPEndPoint remote)
            _features.Set<IHttpConnectionFeature>(new HttpConnectionFeature { RemoteIpAddress = remote.Address, RemotePort = remote.Port });
    }

    public Stream Stream { get; }

    public PipeReader Reader { get; }

    public PipeWriter Writer { get; }

    public CancellationToken RequestAborted { get; set; }

    /// <summary>Answers a request, on a thread of the pool.</summary>
    public static void Begin(Http2Stream stream, PageTable pages, ILog log)
    {
        stream.KeepData();
        _ = Task.Run(() => new PageExchange(stream).AnswerAsync(pages, log));
    }

    public void Abort() => _stream.Connection.Responses.Reset(_stream.Id, Http2Error.Internal);

    public void DisableBuffering()
    {
        // There is no buffering to disable.
    }

    public Task StartAsync(CancellationToken cancellationToken = default)
    {
        if (_response.HasStarted)
            return Task.CompletedTask;
        _response.Start();
        List<ResponseField> fields = [ResponseField.HttpStatus(_response.StatusCode)];
        foreach ((string name, StringValues values) in _response.Headers)
        {
            foreach (string? value in values)
                fields.Add(new ResponseField(name.ToLowerInvariant(), value ?? ""));
        }

        _stream.Connection.Responses.SendFields(_stream, [.. fields], isOk: false, isLast: false);
        return Task.CompletedTask;
    }

    public async Task CompleteAsync()
    {
        await Writer.FlushAsync();
        await StartAsync();
        _stream.Connection.Responses.Send(_stream, fields: null, [], last: []);
    }

    public Task SendFileAsync(string path, long offset, long? count, CancellationToken cancellationToken = default) => throw new NotSupportedException("pages are no files");

    private async Task AnswerAsync(PageTable pages, ILog log)
    {
        try
        {
            await PageApplication.AnswerAsync(_features, pages, log);
            await CompleteAsync();
        }
        catch (IOException)
        {
            // The caller has gone.
        }
        finally
        {
            _stream.Release();
        }
    }

    private static HttpRequestFeature RequestOf(RequestHead head)
    {
        string target = head.Path ?? "";
        int query = target.IndexOf('?', StringComparison.Ordinal);
        HttpRequestFeature request = new()
        {
            Protocol = "HTTP/2",
            Method = head.Method ?? "",
            Scheme = head.Scheme ?? "",
            RawTarget = target,
            Path = Uri.UnescapeDataString(query < 0 ? target : target[..query]),
            QueryString = query < 0 ? "" : target[query..],
        };
        foreach (HeaderField field in head.Fields)
        {
            if (!field.Name.StartsWith(':'))
                request.Headers.Append(field.Name, field.Value);
        }

        if (head.Authority is not null)
            request.Headers.Host = head.Authority;
        return request;
    }

    private sealed class PageResponse : HttpResponseFeature
    {
        private bool _hasStarted;

        public override bool HasStarted => _hasStarted;

        public void Start() => _hasStarted = true;
    }
}
