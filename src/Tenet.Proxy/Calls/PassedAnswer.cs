using System.Buffers;
using Google.Protobuf;
using Tenet.Client.Calls;
using Tenet.Protocol.Accounting;
using Tenet.Protocol.Calls;
using Tenet.Protocol.Etcdserverpb;

namespace Tenet.Proxy.Calls;

/// <summary>A large answer of a server that is passed on unchanged, and received only as fast as its caller reads.</summary>
internal sealed class PassedAnswer : AnswerCursor
{
    /// <summary>What HttpClient holds of an unread answer: the stream's first window, in buffers that are not full.</summary>
    private const int WindowBytes = 96 * 1024;

    /// <summary>More than a response's header can have.</summary>
    private const int HeaderBytesMax = 256;
    private const int HeaderTag = 10;
    private const int ReadBytes = 16 * 1024;

    private readonly ResponseBody _body;
    private CallAccount? _account;

    public PassedAnswer(ResponseBody body, CallAccount? account)
    {
        (_body, _account) = (body, account);
        account?.Charge(WindowBytes);
    }

    public override long Length => _body.Length;

    public override int OvershootMax => 0;

    /// <summary>The revision in the answer's header, after <see cref="ReadHeaderAsync"/>; 0 if it has none.</summary>
    public long Revision { get; private set; }

    /// <summary>Looks at the header, which is the first field of etcd's responses.</summary>
    public async ValueTask ReadHeaderAsync(CancellationToken cancellation)
    {
        ReadOnlyMemory<byte> first = await _body.PeekAsync(HeaderBytesMax, cancellation);
        using CodedInputStream input = new(first.ToArray());
        if (input.ReadTag() == HeaderTag)
            Revision = ResponseHeader.Parser.ParseFrom(input.ReadBytes()).Revision;
    }

    /// <summary>Receives the whole answer instead of passing it on.</summary>
    public ValueTask<T> ReadWholeAsync<T>(IMessageCodec<T> codec, CancellationToken cancellation)
        where T : class
        => _body.ReadWholeAsync(codec, cancellation);

    public override async ValueTask<bool> WriteNextAsync(IBufferWriter<byte> output, int bytes, CancellationToken cancellation)
    {
        try
        {
            for (int wanted = Math.Min(bytes, _body.Left); wanted > 0;)
            {
                Memory<byte> space = output.GetMemory(Math.Min(wanted, ReadBytes));
                int length = Math.Min(wanted, space.Length);
                await _body.ReadAsync(space[..length], cancellation);
                output.Advance(length);
                wanted -= length;
            }

            return _body.Left > 0;
        }
        catch (CallException failure)
        {
            throw Upstream.Refusal(failure, cancellation);
        }
    }

    public override void Dispose()
    {
        _body.Dispose();
        Interlocked.Exchange(ref _account, null)?.Charge(-WindowBytes);
    }
}
