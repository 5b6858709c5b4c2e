using Tenet.Client.Calls;
using Tenet.Protocol.Accounting;
using Tenet.Protocol.Calls;
using Tenet.Protocol.Errors;

namespace Tenet.Proxy.Calls;

/// <content>Unary calls whose answers may have any size.</content>
internal sealed partial class Upstream
{
    /// <summary>A whole answer is in memory as received, decoded, and encoded again.</summary>
    private const int Copies = 3;

    private static readonly CallOptions SmallOnly = new() { ReceiveBytesMax = ResponseBody.SmallBytesMax };

    /// <summary>Gets a small answer as a message, and a large one as a <see cref="PassedAnswer"/> if the invoker can read in pieces.</summary>
    public async ValueTask<Answer<TResponse>> BeginAsync<TRequest, TResponse>(
        ClientMethod<TRequest, TResponse> method, TRequest request, Caller caller, CallAccount? account, CancellationToken cancellation)
        where TRequest : class
        where TResponse : class
    {
        if (invoker is not IPiecewiseInvoker { ReadsInPieces: true } pieces)
        {
            // Another invoker does not tell the size beforehand.
            TResponse whole = await CallAsync(method, request, caller, cancellation);
            if (method.ResponseCodec.SizeOf(whole) is > ResponseBody.SmallBytesMax and var bytes)
                account?.Charge(bytes);
            return new Answer<TResponse>(whole);
        }

        PassedAnswer? passed = null;
        try
        {
            (TResponse? message, ResponseBody? body) = await pieces.BeginAsync(method, request, OptionsOf(caller), cancellation);
            if (body is null)
                return new Answer<TResponse>(message);
            passed = new PassedAnswer(body, account);
            await passed.ReadHeaderAsync(cancellation);
            Answer<TResponse> answer = new(null, passed);
            passed = null;
            return answer;
        }
        catch (CallException failure)
        {
            throw Refusal(failure, cancellation);
        }
        finally
        {
            passed?.Dispose();
        }
    }

    /// <summary>
    /// Same as <see cref="BeginAsync"/>, for a read whose answer is nearly always small. It uses the client's cheaper connection, which carries no
    /// metadata and cannot slow a server down, so a large answer is cancelled there and asked for again.
    /// </summary>
    public async ValueTask<Answer<TResponse>> BeginSmallReadAsync<TRequest, TResponse>(
        ClientMethod<TRequest, TResponse> method, TRequest request, Caller caller, CallAccount? account, CancellationToken cancellation)
        where TRequest : class
        where TResponse : class
    {
        try
        {
            if (caller == default && !hasNamedCertificate && invoker is IPiecewiseInvoker { ReadsInPieces: true })
                return new Answer<TResponse>(await invoker.UnaryAsync(method, request, SmallOnly, cancellation));
        }
        catch (CallException failure)
        {
            if (!failure.IsTooLarge)
                throw Refusal(failure, cancellation);
        }

        return await BeginAsync(method, request, caller, account, cancellation);
    }

    /// <summary>Receives the rest of an answer, when there is memory for it.</summary>
    /// <exception cref="RefusalException">There will never be enough.</exception>
    public static async ValueTask<TResponse> WholeAsync<TResponse>(Answer<TResponse> answer, IMessageCodec<TResponse> codec, CallAccount? account, CancellationToken cancellation)
        where TResponse : class
    {
        using var passed = (PassedAnswer?)answer.Cursor;
        if (passed is null)
            return answer.Message!;
        if (account is not null)
        {
            long most = account.Budget.ReservationMax / Copies;
            if (passed.Length > most)
                throw ProxyErrors.AnswerTooLarge(passed.Length, most).ToException();
            await account.ReserveAsync(Copies * passed.Length, cancellation);
        }

        try
        {
            return await passed.ReadWholeAsync(codec, cancellation);
        }
        catch (CallException failure)
        {
            throw Refusal(failure, cancellation);
        }
        finally
        {
            // The decoded copy stays charged until the call ends. The transport charges the encoded one.
            account?.Charge((1 - Copies) * passed.Length);
        }
    }
}
