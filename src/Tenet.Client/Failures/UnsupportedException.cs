using Tenet.Client.Calls;
using Tenet.Protocol.Errors;

namespace Tenet.Client;

/// <summary>
/// The endpoint lacks a call that Tenet adds to etcd's: it is etcd, an older Tenet or a gRPC proxy. The call changed nothing.
/// </summary>
public sealed class UnsupportedException(StatusCode code, string message, Exception? inner = null) : CallException(code, message, inner);
