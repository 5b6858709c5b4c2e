using Tenet.Client.Calls;
using Tenet.Protocol.Errors;

namespace Tenet.Client;

/// <summary>
/// A read or a compaction named a revision that was compacted. A watch ends with <see cref="CompactedException"/> instead.
/// </summary>
public sealed class RevisionCompactedException(StatusCode code, string message, Exception? inner = null) : CallException(code, message, inner);
