using Tenet.Client.Calls;
using Tenet.Protocol.Errors;

namespace Tenet.Client;

/// <summary>
/// The client was disposed. Its watches and waiting calls end with this, and so does every later call.
/// </summary>
public sealed class ClientDisposedException(StatusCode code, string message, Exception? inner = null) : CallException(code, message, inner);
