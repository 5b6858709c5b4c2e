using Tenet.Client.Calls;

namespace Tenet.Client.Routing;

/// <summary>What <see cref="WriteTickets"/> knows about one endpoint.</summary>
internal sealed class TicketSource
{
    private volatile TicketRefusal? _refusal;

    public Lock Lock { get; } = new();

    public bool HasGiven { get; set; }

    /// <summary>Null if it has given a ticket since its last one.</summary>
    public TicketRefusal? Refusal { get => _refusal; set => _refusal = value; }

    public Task<(string? Ticket, CallException? Failure)>? Question { get; set; }
}

/// <summary>An endpoint gave no ticket on the connection that began at <paramref name="ConnectedAt"/>, and is not asked before <paramref name="Until"/>.</summary>
internal sealed record TicketRefusal(long Until, long ConnectedAt);
