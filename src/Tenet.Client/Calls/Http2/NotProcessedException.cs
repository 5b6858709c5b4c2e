namespace Tenet.Client.Calls.Http2;

/// <summary>The server reported that it has not processed the request, so it may be sent again.</summary>
internal sealed class NotProcessedException() : IOException("the server has not processed the request");
