using Tenet.Client.Calls;
using Tenet.Protocol.Errors;

namespace Tenet.Client;

/// <summary>
/// A request has too many bytes or operations, or a response is above <see cref="TenetClientOptions.ReceiveBytesMax"/>. If only the
/// response was too large, a write has been applied.
/// </summary>
public sealed class TooLargeException(StatusCode code, string message, Exception? inner = null) : CallException(code, message, inner);
