namespace Tenet.Bench;

/// <summary>Asks each member's <c>/livez</c> as a kubelet does, on a new connection each time. Load alone must never fail it.</summary>
internal static class LivenessProbes
{
    /// <summary>That of the chart's probe.</summary>
    private static readonly TimeSpan ProbeTimeout = TimeSpan.FromSeconds(10);

    /// <returns>How many probes have failed until the stop.</returns>
    public static async Task<int> CountFailuresAsync(IEnumerable<string> urls, TimeSpan interval, CancellationToken stop)
    {
        using HttpClient http = new() { Timeout = ProbeTimeout, DefaultRequestHeaders = { ConnectionClose = true } };
        int failures = 0;
        while (!stop.IsCancellationRequested)
        {
            await Task.Delay(interval, stop).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            bool[] passed = await Task.WhenAll(urls.Select(url => PassesAsync(http, url)));
            failures += passed.Count(static passes => !passes);
        }

        return failures;
    }

    private static async Task<bool> PassesAsync(HttpClient http, string url)
    {
        try
        {
            using HttpResponseMessage response = await http.GetAsync(new Uri(url + "/livez"));
            return response.IsSuccessStatusCode;
        }
        catch (Exception failure) when (failure is HttpRequestException or OperationCanceledException)
        {
            return false;
        }
    }
}
