namespace Tenet.TestSupport.Http2.Rules;

/// <summary>One rule of RFC 9113, RFC 7541 or gRPC's HTTP/2 document: what a client does, and what comes of it.</summary>
/// <param name="Of">Where it is written.</param>
/// <param name="Name">What the client does.</param>
/// <param name="Do">Does it, on a connection that has been opened.</param>
/// <param name="Outcome">
/// The ends of the calls it has made (<c>answered</c>, <c>status 12</c>, <c>reset Protocol</c>), or <c>goes on</c> if there are none, or
/// the end of the connection (<c>goodbye Protocol</c>). Unless that ends, one more call is answered.
/// </param>
internal sealed record Rule(string Of, string Name, Action<Http2Caller> Do, string Outcome)
{
    private const string StaysOpen = "open";

    /// <summary>True if the rule starts before the client has sent its connection preface.</summary>
    public bool Bare { get; init; }

    /// <summary>What real etcd does, where that is something else.</summary>
    public string? Etcd { get; init; }

    /// <summary>The reason why Tenet differs from etcd.</summary>
    public string? Because { get; init; }

    public override string ToString() => $"{Of}: {Name}";

    /// <summary>Runs the rule against a server and checks the outcome.</summary>
    /// <param name="server">The server.</param>
    /// <param name="isEtcd">Whether that is real etcd.</param>
    /// <returns>Null if it is as it should be.</returns>
    public string? Try(Uri server, bool isEtcd)
    {
        string expected = isEtcd ? Etcd ?? Outcome : Outcome;
        // What will stay open is not waited for.
        string outcome = Observe(server, waits: expected != StaysOpen);
        // grpc-go closes without a word, where RFC 9113, 5.4.1 asks for one.
        return outcome == expected || (isEtcd && outcome == "closed" && expected.StartsWith("goodbye", StringComparison.Ordinal))
            ? null
            : $"{this}\n  should be {expected}\n  is        {outcome}";
    }

    private string Observe(Uri server, bool waits)
    {
        using Http2Caller caller = new(server);
        try
        {
            if (!Bare)
                caller.SayHello();
            Do(caller);
        }
        catch (IOException)
        {
            // Closed before it had heard everything. What it has said is still to be read.
        }
        catch (InvalidDataException wrong)
        {
            return $"wrong: {wrong.Message}";
        }

        try
        {
            return Tell(caller, waits);
        }
        catch (IOException)
        {
            return $"silence after: {string.Join(", ", caller.Calls.Select(static call => $"{call.Key} {call.Value}"))}";
        }
        catch (InvalidDataException wrong)
        {
            return $"wrong: {wrong.Message}";
        }
    }

    private static string Tell(Http2Caller caller, bool waits)
    {
        CallView[] calls = [.. caller.Calls.Values.Where(static call => call.Awaited)];
        caller.ReadUntil(() => !waits || caller.Goodbye is not null || Array.TrueForAll(calls, static call => call.IsOver));
        if (caller.Goodbye is null && !caller.Closed)
            CallOnceMore(caller);
        caller.EndSending();
        if (caller.Goodbye is null && !caller.Closed)
            return string.Join(", ", caller.Notes.Concat(calls.Length == 0 ? ["goes on"] : calls.Select(static call => call.ToString())));
        caller.ReadUntil(static () => false);
        return caller.Goodbye is { } goodbye ? $"goodbye {goodbye.Code}" : "closed";
    }

    private static void CallOnceMore(Http2Caller caller)
    {
        uint stream = caller.FreeStream;
        try
        {
            caller.Call(stream);
            if (caller.InitialWindow < Http2Caller.DefaultWindow)
                caller.GrowWindow(stream, Http2Caller.DefaultWindow);
        }
        catch (IOException)
        {
            // Closed meanwhile.
        }

        caller.ReadUntil(() => caller.Goodbye is not null || caller[stream].IsOver);
        if (caller.Goodbye is null && !caller.Closed && caller[stream].ToString() != "answered")
            throw new InvalidDataException($"the next call: {caller[stream]}");
    }
}
