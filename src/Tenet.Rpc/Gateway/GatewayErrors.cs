using System.Text;
using Microsoft.AspNetCore.WebUtilities;
using Tenet.Json;
using Tenet.Protocol.Errors;

namespace Tenet.Rpc.Gateway;

/// <summary>Errors as JSON (docs/spec/api.md, 4.3 and 4.4).</summary>
/// <remarks>
/// etcd 3.6 dropped fields that clients of 3.5 read: without them Patroni does not recognise a lost lease. So an error has the fields of 3.6,
/// and then those of 3.5.
/// </remarks>
internal static class GatewayErrors
{
    /// <summary>Writes the body that is sent instead of an answer.</summary>
    public static void WriteRefusal(JsonOutput output, EtcdError error)
    {
        Begin(output, error, html: false);
        if (error.Message.Length > 0)
        {
            output.Write(",\"error\":"u8);
            JsonStrings.Write(output, error.Message, html: false);
        }

        output.Write((byte)'}');
    }

    /// <summary>Writes the last line of a stream that failed, without the line end.</summary>
    public static void WriteStreamEnd(JsonOutput output, EtcdError error)
    {
        // etcd 3.5 maps CANCELLED to 408, and later versions to 499.
        int status = error.Code == StatusCode.Cancelled ? 408 : GatewayReply.StatusOf(error.Code);
        output.Write("{\"error\":"u8);
        Begin(output, error, html: true);
        output.Write(Encoding.ASCII.GetBytes(
            $",\"grpc_code\":{(int)error.Code},\"http_code\":{status},\"http_status\":\"{ReasonPhrases.GetReasonPhrase(status)}\""));
        output.Write("}}"u8);
    }

    private static void Begin(JsonOutput output, EtcdError error, bool html)
    {
        output.Write(Encoding.ASCII.GetBytes($"{{\"code\":{(int)error.Code}"));
        if (error.Message.Length == 0)
            return;
        output.Write(",\"message\":"u8);
        JsonStrings.Write(output, error.Message, html);
    }
}
