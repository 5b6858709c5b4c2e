namespace Tenet.Protocol.Calls;

/// <summary>The response of a unary call: a message if it is small, otherwise a cursor.</summary>
internal readonly record struct Answer<T>(T? Message, AnswerCursor? Cursor = null)
    where T : class;
