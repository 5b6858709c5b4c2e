using System.Net.Security;
using Tenet.Foundation.Net;

namespace Tenet.Client.Calls;

/// <summary>Settings of a <see cref="Channel"/>.</summary>
public sealed record ChannelOptions
{
    /// <summary>The time limit for opening a connection.</summary>
    public TimeSpan DialTimeout { get; init; } = TimeSpan.FromSeconds(2);

    /// <summary>The time without traffic after which the connection is pinged.</summary>
    public TimeSpan KeepAliveTime { get; init; } = Timeout.InfiniteTimeSpan;

    /// <summary>True to ping connections without open calls too.</summary>
    public bool KeepAliveWithoutCalls { get; init; }

    /// <summary>The time to wait for the answer to a ping before the connection is considered lost.</summary>
    public TimeSpan KeepAliveTimeout { get; init; } = TimeSpan.FromSeconds(20);

    /// <summary>
    /// The TLS settings for endpoints with https or unixs; null uses the certificates that the system trusts. If <see
    /// cref="SslClientAuthenticationOptions.TargetHost"/> is set, every member's certificate must be valid for that name.
    /// </summary>
    public SslClientAuthenticationOptions? Tls { get; init; }

    /// <summary>The maximum size of a message to send, in bytes.</summary>
    public int SendBytesMax { get; init; } = 2 * 1024 * 1024;

    /// <summary>The maximum size of a message to receive, in bytes.</summary>
    public int ReceiveBytesMax { get; init; } = int.MaxValue;

    /// <summary>
    /// Opens the connection to the endpoint (the argument) instead of a socket, for a member in the same process; null uses a socket.
    /// </summary>
    public Func<string, CancellationToken, ValueTask<Stream>>? Connect { get; init; }

    /// <inheritdoc cref="TenetClientOptions.InlineContinuations"/>
    public bool InlineContinuations { get; init; }

    /// <summary>The clock for deadlines and timers.</summary>
    internal TimeProvider Time { get; init; } = TimeProvider.System;

    /// <summary>The files that <see cref="Tls"/> comes from; null if it does not come from files.</summary>
    internal ClientTls? TlsFiles { get; init; }

    /// <summary>True to refuse calls with a password or token if the endpoint has no TLS.</summary>
    internal bool KeepsLoginsSecret { get; init; }

    /// <inheritdoc cref="TenetClientOptions.Outgoing"/>
    internal Outgoing Outgoing { get; init; } = Outgoing.Direct;
}
