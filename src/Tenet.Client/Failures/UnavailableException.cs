using Tenet.Client.Calls;
using Tenet.Protocol.Errors;

namespace Tenet.Client;

/// <summary>
/// The cluster could not be reached, had no leader, or did not answer in time. The call changed nothing, so it is safe to repeat.
/// </summary>
public sealed class UnavailableException(StatusCode code, string message, Exception? inner = null) : CallException(code, message, inner);
