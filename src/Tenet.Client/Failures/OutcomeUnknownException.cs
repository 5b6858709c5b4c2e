using Tenet.Client.Calls;
using Tenet.Protocol.Errors;

namespace Tenet.Client;

/// <summary>
/// A write was sent, but no result came back. It may have been applied, and it may still be applied later. Repeat it only in a
/// transaction with a condition, or if applying it twice does no harm. If the message says that it was carried out, only its answer is lost.
/// </summary>
public sealed class OutcomeUnknownException(StatusCode code, string message, Exception? inner = null) : CallException(code, message, inner);
