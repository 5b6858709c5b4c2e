using Microsoft.AspNetCore.Hosting.Server;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Tenet.Foundation.Logging;
using Tenet.Rpc.Listening;
using Tenet.Transport.Listening;

namespace Tenet.Rpc.Http;

/// <summary>The application that Kestrel runs for each HTTP/1 request, without routing or middleware.</summary>
internal sealed class PageApplication(ILog log) : IHttpApplication<IFeatureCollection>
{
    public IFeatureCollection CreateContext(IFeatureCollection contextFeatures) => contextFeatures;

    public async Task ProcessRequestAsync(IFeatureCollection context)
    {
        HeadReader heads = context.GetRequiredFeature<HeadReader>();
        heads.BeginRequest(context);
        IHeaderDictionary headers = context.GetRequiredFeature<IHttpRequestFeature>().Headers;
        HostEncoding.Restore(headers);
        try
        {
            await AnswerAsync(context, context.GetRequiredFeature<PageTable>(), log);
            await RefusedBody.DiscardAsync(context);
        }
        finally
        {
            HostEncoding.Forget(headers);
            heads.EndRequest();
        }
    }

    public void DisposeContext(IFeatureCollection context, Exception? exception)
    {
        // Kestrel owns the features.
    }

    /// <summary>Answers a request for a page.</summary>
    public static async Task AnswerAsync(IFeatureCollection request, PageTable pages, ILog log)
    {
        try
        {
            await pages.AnswerAsync(request);
        }
        catch (OperationCanceledException)
        {
            // The caller has gone.
        }
        catch (Exception failure) when (failure is not IOException)
        {
            log.Error("a page failed", new LogField("path", request.GetRequiredFeature<IHttpRequestFeature>().RawTarget), new LogField("error", failure));
            IHttpResponseFeature response = request.GetRequiredFeature<IHttpResponseFeature>();
            if (!response.HasStarted)
                response.StatusCode = 500;
        }
    }
}
