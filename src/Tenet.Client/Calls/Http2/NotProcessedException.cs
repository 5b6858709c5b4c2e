namespace Tenet.Client.Calls.Http2;

/// <summary>The server said that it has not looked at the request, so it may be sent again.</summary>
internal sealed class NotProcessedException() : IOException("the server has not processed the request");
