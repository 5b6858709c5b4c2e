using Tenet.Client.Calls;
using Tenet.Protocol.Errors;

namespace Tenet.Client;

/// <summary>
/// The database has reached its quota. Writes fail until an operator frees space and disarms the alarm. As in etcd, the write that
/// reaches the quota may have been applied.
/// </summary>
public sealed class NoSpaceException(StatusCode code, string message, Exception? inner = null) : CallException(code, message, inner);
