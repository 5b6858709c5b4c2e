using Tenet.Client.Calls;
using Tenet.Protocol.Errors;

namespace Tenet.Client;

/// <summary>
/// A write was sent, and the client could not learn its result. It may have been applied, and it may still be applied later. Repeat it only if
/// applying it twice does no harm. If the message says that it was carried out, only its answer is lost: see <see cref="AnswerLostException"/>.
/// </summary>
public class OutcomeUnknownException(StatusCode code, string message, Exception? inner = null) : CallException(code, message, inner);
