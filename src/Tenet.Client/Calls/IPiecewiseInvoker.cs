namespace Tenet.Client.Calls;

/// <summary>Makes unary calls whose large responses are read piece by piece, for a program that passes them on.</summary>
internal interface IPiecewiseInvoker
{
    /// <summary>False if the invoker changes responses, so that it needs them whole.</summary>
    bool ReadsInPieces { get; }

    /// <summary>
    /// Gets the message if it has at most <see cref="ResponseBody.SmallBytesMax"/> bytes, otherwise its body, which the caller disposes. The call has
    /// no time limit, and is not repeated after it has returned a body.
    /// </summary>
    /// <exception cref="CallException">The call ended with a status other than OK.</exception>
    Task<(TResponse? Message, ResponseBody? Body)> BeginAsync<TRequest, TResponse>(
        ClientMethod<TRequest, TResponse> method, TRequest request, CallOptions options, CancellationToken cancellation)
        where TRequest : class
        where TResponse : class;
}
