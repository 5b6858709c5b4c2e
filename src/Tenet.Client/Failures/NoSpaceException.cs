using Tenet.Client.Calls;
using Tenet.Protocol.Errors;

namespace Tenet.Client;

/// <summary>
/// The database has reached its quota, or its keys fill a member's memory limit. Writes fail until an operator frees space. As in etcd, the write that
/// reaches the quota may have been applied.
/// </summary>
public sealed class NoSpaceException(StatusCode code, string message, Exception? inner = null) : CallException(code, message, inner);
