using Tenet.Protocol.Errors;

namespace Tenet.Protocol.Accounting;

/// <summary>The part of a transport that can end a call from outside.</summary>
internal interface ICallOwner
{
    /// <summary>Ends the call with a status and drops its unsent data, unless it has ended. Any thread; no lock is held.</summary>
    void Cut(CallAccount call, EtcdError reason);
}
