using Tenet.Client;

namespace Tenet.Testing;

/// <summary>Keys that only one test sees: all have a prefix of their own, which clients neither see nor need to know.</summary>
public sealed class TestKeys : IAsyncDisposable
{
    internal TestKeys(string prefix, IReadOnlyList<string> endpoints)
    {
        ConnectionString = $"Endpoints={string.Join(',', endpoints)};Prefix={prefix}";
        Client = new TenetClient(new TenetClientOptions { Endpoints = [.. endpoints], Prefix = prefix });
    }

    /// <summary>A client for these keys.</summary>
    public TenetClient Client { get; }

    /// <summary>The connection string of an application that is to use these keys, for <c>ConnectionStrings:NAME</c> in its configuration.</summary>
    public string ConnectionString { get; }

    /// <summary>Closes the client. The keys stay until the fixture ends.</summary>
    public ValueTask DisposeAsync() => Client.DisposeAsync();
}
