using System.Diagnostics;
using Tenet.Client.Calls;
using Tenet.CommandLine;
using Tenet.Ctl.Connection;
using Tenet.Protocol.Calls;
using Tenet.Protocol.Errors;
using Tenet.Protocol.Tenetpb;

namespace Tenet.Ctl.Usage;

/// <summary>Takes the samples of one endpoint.</summary>
/// <param name="session">The session of that endpoint alone.</param>
internal sealed class UsageSampler(Session session)
{
    private volatile EndpointUsage _current = new(session.Endpoints[0]);
    private long _sampledAt;

    public EndpointUsage Current => _current;

    /// <exception cref="CommandException">The password is wrong.</exception>
    public async Task SampleAsync()
    {
        try
        {
            TopResponse response = await AskAsync();
            _current = new(_current.Endpoint, new(response, _current.Usage?.Latest, Stopwatch.GetElapsedTime(_sampledAt)));
            _sampledAt = Stopwatch.GetTimestamp();
        }
        catch (CallException exception)
        {
            session.Cancellation.ThrowIfCancellationRequested();
            UsageErrors.ThrowIfLoginFailed(exception);
            _current = new(_current.Endpoint, Failure: exception);
        }
    }

    /// <summary>Takes the two samples that rates need.</summary>
    public async Task SampleTwiceAsync(TimeSpan interval)
    {
        await SampleAsync();
        if (_current.Failure is not null)
            return;
        await Task.Delay(interval, session.Cancellation);
        await SampleAsync();
    }

    /// <summary>Takes samples until the session is cancelled.</summary>
    public async Task FollowAsync(TimeSpan interval)
    {
        try
        {
            while (true)
            {
                await SampleAsync();
                await Task.Delay(interval, session.Cancellation);
            }
        }
        catch (OperationCanceledException) when (session.Cancellation.IsCancellationRequested)
        {
            // The user has ended the command.
        }
    }

    private async Task<TopResponse> AskAsync()
    {
        try
        {
            return await session.TryCallAsync(ClientMethod.Of(Routes.Top), new TopRequest(), session.Bounded);
        }
        catch (CallException exception) when (exception.Code == StatusCode.Unavailable)
        {
            // The connection may have been closed since the last sample, and the client repeats only etcd's methods.
            return await session.TryCallAsync(ClientMethod.Of(Routes.Top), new TopRequest(), session.Bounded);
        }
    }
}
