namespace Tenet.Simulation.Checking;

/// <summary>No request is in two committed entries. It also finds a second entry that changes nothing, which no client's history shows.</summary>
internal sealed class AppliedOnce
{
    private readonly Dictionary<ulong, ulong> _requests = [];

    /// <summary>The entry at this index has a request's ID; 0 for none.</summary>
    public void AddRequest(ulong id, ulong index)
    {
        if (id != 0 && !_requests.TryAdd(id, index))
            throw new CheckFailedException(new Violation(CheckerNames.AppliedOnce, $"request {id:x} is in the entries {_requests[id]} and {index}"));
    }
}
