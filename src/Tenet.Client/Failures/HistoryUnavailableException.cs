using Tenet.Client.Calls;
using Tenet.Protocol.Errors;

namespace Tenet.Client;

/// <summary>
/// The cluster cannot give the selected changes: they are compacted and in no archive, or a time or an author that the filter needs is not known.
/// The message says which. Nothing was written.
/// </summary>
public sealed class HistoryUnavailableException(StatusCode code, string message, Exception? inner = null) : CallException(code, message, inner);
