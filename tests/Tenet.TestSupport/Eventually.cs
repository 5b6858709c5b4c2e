using System.Net.Sockets;

namespace Tenet.TestSupport;

/// <summary>Waits for conditions that come about by themselves, instead of sleeping.</summary>
internal static class Eventually
{
    /// <summary>Long enough for an election or two on a busy machine.</summary>
    public static TimeSpan Limit { get; } = TimeSpan.FromSeconds(30);

    /// <summary>Waits until <paramref name="condition"/> holds.</summary>
    /// <param name="what">The condition in words, for the failure's message.</param>
    /// <param name="condition">Is asked again and again.</param>
    public static async Task TrueAsync(string what, Func<bool> condition)
    {
        using CancellationTokenSource end = new(Limit);
        while (!condition())
        {
            if (end.IsCancellationRequested)
                throw new TimeoutException($"waited {Limit.TotalSeconds} s in vain until {what}");
            await Task.Delay(5);
        }
    }

    /// <summary>Waits until <paramref name="condition"/> holds of another process.</summary>
    public static Task TrueAsync(string what, Func<Complaint, Task<bool>> condition, TimeSpan? limit = null) =>
        GetAsync(what, async complaint => await condition(complaint) ? what : null, limit);

    /// <summary>Waits until <paramref name="attempt"/> gives something else than null.</summary>
    /// <param name="what">What is waited for, in words, for the failure's message.</param>
    /// <param name="attempt">Tries once. Network errors and time-outs count as "not yet"; the last complaint is part of the failure's message.</param>
    /// <param name="limit">How long to wait; <see cref="Limit"/> if null.</param>
    public static async Task<T> GetAsync<T>(string what, Func<Complaint, Task<T?>> attempt, TimeSpan? limit = null)
        where T : class
    {
        using CancellationTokenSource end = new(limit ?? Limit);
        Complaint complaint = new();
        while (true)
        {
            try
            {
                if (await attempt(complaint) is { } found)
                    return found;
            }
            catch (Exception failure) when (failure is HttpRequestException or SocketException or IOException or TaskCanceledException or TimeoutException)
            {
                complaint.Text = failure.Message;
            }

            if (end.IsCancellationRequested)
                throw new TimeoutException($"waited {(limit ?? Limit).TotalSeconds} s in vain until {what}; last: {complaint.Text}");
            await Task.Delay(50);
        }
    }

    /// <summary>Why the last attempt was not enough.</summary>
    internal sealed class Complaint
    {
        public string Text { get; set; } = "nothing was said";

        /// <summary>Takes note of what was seen; always false, for use in a condition's last line.</summary>
        public bool Note(string text)
        {
            Text = text;
            return false;
        }
    }
}
