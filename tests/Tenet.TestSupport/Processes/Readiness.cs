namespace Tenet.TestSupport.Processes;

/// <summary>Waits until a program serves. If it ends or takes too long, the wait fails with its log and leaves no process behind.</summary>
internal static class Readiness
{
    /// <summary>Waits until it says so, for the usual time and <paramref name="more"/>.</summary>
    public static async Task ServesAsync(this RunningProgram program, TimeSpan more = default)
    {
        if (await Task.WhenAny(program.Ready, program.Exit, Task.Delay(RunningProgram.Limit + more)) != program.Ready)
            await GiveUpAsync(program);
    }

    /// <summary>Asks again and again, for a program whose log is elsewhere or silent.</summary>
    /// <returns>The time from its start to its first answer.</returns>
    public static async Task<TimeSpan> AnswersAsync(this RunningProgram program, Func<Task<bool>> answers, TimeSpan interval, TimeSpan limit)
    {
        while (!await answers())
        {
            if (program.HasExited || program.Age > limit)
                await GiveUpAsync(program);
            await Task.Delay(interval);
        }

        return program.Age;
    }

    /// <summary>Waits until <c>/health</c> below the URL reports success.</summary>
    public static Task HealthyAsync(this RunningProgram program, HttpClient http, string url, TimeSpan limit) =>
        program.AnswersAsync(() => IsHealthyAsync(http, url), TimeSpan.FromMilliseconds(20), limit);

    private static async Task<bool> IsHealthyAsync(HttpClient http, string url)
    {
        try
        {
            using HttpResponseMessage response = await http.GetAsync(new Uri(url + "/health"));
            return response.IsSuccessStatusCode;
        }
        catch (HttpRequestException)
        {
            return false;
        }
    }

    private static async Task GiveUpAsync(RunningProgram program)
    {
        string what = program.ExitCode is { } code ? $"ended with exit code {code}" : "did not get ready";
        if (!program.HasExited)
            await program.KillAsync();
        throw new InvalidOperationException($"{program.Binary} {what}; it said:\n{program.Log}");
    }
}
