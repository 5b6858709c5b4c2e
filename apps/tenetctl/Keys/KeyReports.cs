using Google.Protobuf;
using Tenet.CommandLine;
using Tenet.Ctl.Output;
using Tenet.Protocol.Etcdserverpb;
using Tenet.Protocol.Mvccpb;

namespace Tenet.Ctl.Keys;

/// <summary>Formats the results of commands on keys.</summary>
internal static class KeyReports
{
    public static Report Put(PutResponse response) => new()
    {
        Message = response,
        Simple = writer => Put(writer, response),
        Fields = writer => Put(writer, response),
    };

    public static Report Get(RangeResponse response) => new()
    {
        Message = response,
        Simple = writer => Get(writer, response.Kvs),
        Fields = writer => Get(writer, response, response.Kvs),
    };

    /// <summary>Prints the same bytes as a get of the whole response, one key at a time.</summary>
    public static Report Collected(RangeAnswer answer) => new()
    {
        Simple = writer => Get(writer, answer.Pairs()),
        Fields = writer => Get(writer, answer.Summary, answer.Pairs()),
        StreamedJson = output => GetJson(output, answer),
        StreamedProtobuf = output => GetProtobuf(output, answer),
    };

    public static Report Delete(DeleteRangeResponse response) => new()
    {
        Message = response,
        Simple = writer => Delete(writer, response),
        Fields = writer => Delete(writer, response),
    };

    public static Report Txn(TxnResponse response) => new()
    {
        Message = response,
        Simple = writer => Txn(writer, response),
        Fields = writer => Txn(writer, response),
    };

    private static void Put(SimpleWriter writer, PutResponse response)
    {
        writer.Line("OK");
        if (response.PrevKv is { } previous)
            writer.Pair(previous);
    }

    private static void Put(FieldsWriter writer, PutResponse response)
    {
        writer.Header(response.Header);
        if (response.PrevKv is { } previous)
            writer.Pair("Prev", previous);
    }

    private static void Get(SimpleWriter writer, IEnumerable<KeyValue> pairs)
    {
        foreach (KeyValue pair in pairs)
            writer.Pair(pair);
    }

    private static void Get(FieldsWriter writer, RangeResponse response, IEnumerable<KeyValue> pairs)
    {
        writer.Header(response.Header);
        foreach (KeyValue pair in pairs)
            writer.Pair("", pair);
        writer.Value("More", response.More);
        writer.Value("Count", response.Count);
    }

    private static void GetJson(OutputWriter output, RangeAnswer answer)
    {
        GoJsonWriter json = new GoJsonWriter().BeginObject();
        GoJson.WriteFields(json, new RangeResponse { Header = answer.Summary.Header });
        if (answer.Pairs().Any())
        {
            json.Name("kvs").BeginArray();
            foreach (KeyValue pair in answer.Pairs())
            {
                GoJson.Write(json, pair);
                json.MoveTo(output);
            }

            json.EndArray();
        }

        GoJson.WriteFields(json, new RangeResponse(answer.Summary) { Header = null });
        output.Line(json.EndObject().ToString());
    }

    private static void GetProtobuf(OutputWriter output, RangeAnswer answer)
    {
        output.Write(new RangeResponse { Header = answer.Summary.Header }.ToByteArray());
        foreach (KeyValue pair in answer.Pairs())
            output.Write(new RangeResponse { Kvs = { pair } }.ToByteArray());
        output.Write(new RangeResponse(answer.Summary) { Header = null }.ToByteArray());
    }

    private static void Delete(SimpleWriter writer, DeleteRangeResponse response)
    {
        writer.Line($"{response.Deleted}");
        foreach (KeyValue pair in response.PrevKvs)
            writer.Pair(pair);
    }

    private static void Delete(FieldsWriter writer, DeleteRangeResponse response)
    {
        writer.Header(response.Header);
        writer.Value("Deleted", response.Deleted);
        foreach (KeyValue pair in response.PrevKvs)
            writer.Pair("Prev", pair);
    }

    private static void Txn(SimpleWriter writer, TxnResponse response)
    {
        writer.Line(response.Succeeded ? "SUCCESS" : "FAILURE");
        foreach (ResponseOp operation in response.Responses)
        {
            writer.Line("");
            switch (operation.ResponseCase)
            {
                case ResponseOp.ResponseOneofCase.ResponsePut:
                    Put(writer, operation.ResponsePut);
                    break;
                case ResponseOp.ResponseOneofCase.ResponseRange:
                    Get(writer, operation.ResponseRange.Kvs);
                    break;
                case ResponseOp.ResponseOneofCase.ResponseDeleteRange:
                    Delete(writer, operation.ResponseDeleteRange);
                    break;
                default:
                    writer.Line($"unexpected response {operation}");
                    break;
            }
        }
    }

    private static void Txn(FieldsWriter writer, TxnResponse response)
    {
        writer.Header(response.Header);
        writer.Value("Succeeded", response.Succeeded);
        foreach (ResponseOp operation in response.Responses)
        {
            switch (operation.ResponseCase)
            {
                case ResponseOp.ResponseOneofCase.ResponsePut:
                    Put(writer, operation.ResponsePut);
                    break;
                case ResponseOp.ResponseOneofCase.ResponseRange:
                    Get(writer, operation.ResponseRange, operation.ResponseRange.Kvs);
                    break;
                case ResponseOp.ResponseOneofCase.ResponseDeleteRange:
                    Delete(writer, operation.ResponseDeleteRange);
                    break;
                default:
                    writer.Quoted("Unknown", operation.ToString());
                    break;
            }
        }
    }
}
