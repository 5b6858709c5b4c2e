using Tenet.Client.Calls;
using Tenet.Protocol.Errors;

namespace Tenet.Client;

/// <summary>
/// The database has reached its quota, or its keys fill a member's memory limit. Writes fail until an operator frees space. Nothing was written, except
/// at etcd, which may apply the write that reaches its quota.
/// </summary>
public sealed class NoSpaceException(StatusCode code, string message, Exception? inner = null) : CallException(code, message, inner);
