using Tenet.Client.Calls;
using Tenet.Protocol.Errors;

namespace Tenet.Client;

/// <summary>
/// A request has too many bytes or operations, or the response of a read is above <see cref="TenetClientOptions.ReceiveBytesMax"/>. A write
/// whose response is too large throws <see cref="OutcomeUnknownException"/>.
/// </summary>
public sealed class TooLargeException(StatusCode code, string message, Exception? inner = null) : CallException(code, message, inner);
