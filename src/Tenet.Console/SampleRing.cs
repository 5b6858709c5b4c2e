using System.Buffers.Text;
using System.Text;
using System.Text.Json;

namespace Tenet.WebConsole;

/// <summary>The last hour of some metrics, for the charts. It parses them from Prometheus text, so it works with any etcd.</summary>
internal sealed class SampleRing
{
    private const int Count = 360;

    private readonly Lock _lock = new();
    private readonly List<string> _names = [];
    private readonly Queue<(long Time, double[] Values)> _samples = new(Count);

    /// <summary>The time between two samples.</summary>
    public static TimeSpan Interval { get; } = TimeSpan.FromSeconds(10);

    /// <summary>The families that are kept. Series that differ in other labels than the bound of a bucket or the certificate are added up.</summary>
    public static IReadOnlyList<string> Families { get; } =
    [
        "etcd_server_client_requests_total", "etcd_server_request_duration_seconds", "etcd_server_apply_duration_seconds", "etcd_disk_wal_fsync_duration_seconds",
        "etcd_debugging_mvcc_watcher_total", "process_resident_memory_bytes", "etcd_mvcc_db_total_size_in_bytes", "etcd_mvcc_db_total_size_in_use_in_bytes",
        "tenet_tls_expiry_timestamp_seconds", "tenet_tls_renewal_overdue",
    ];

    /// <summary>Adds a sample from a metrics page. Drops the oldest sample if the ring is full.</summary>
    public void Add(ReadOnlySpan<byte> page, DateTimeOffset now)
    {
        lock (_lock)
        {
            double[] values = new double[_names.Count];
            foreach (Range range in page.Split((byte)'\n'))
            {
                ReadOnlySpan<byte> line = page[range];
                int space = line.LastIndexOf((byte)' ');
                if (space <= 0 || line[0] == (byte)'#' || NameOf(line[..space]) is not { } name || !Utf8Parser.TryParse(line[(space + 1)..], out double value, out _))
                    continue;
                int at = _names.IndexOf(name);
                if (at < 0)
                {
                    at = _names.Count;
                    _names.Add(name);
                    Array.Resize(ref values, _names.Count);
                }

                // JSON has neither NaN nor infinity, and one such sample would spoil the charts for an hour.
                if (double.IsFinite(values[at] + value))
                    values[at] += value;
            }

            if (_samples.Count == Count)
                _samples.Dequeue();
            _samples.Enqueue((now.ToUnixTimeMilliseconds(), values));
        }
    }

    /// <summary>All samples: the names, and for each moment its time in milliseconds and the values in the order of the names.</summary>
    public byte[] ToJson()
    {
        using MemoryStream body = new();
        using (Utf8JsonWriter json = new(body))
        {
            lock (_lock)
            {
                json.WriteStartObject();
                json.WriteStartArray("names");
                foreach (string name in _names)
                    json.WriteStringValue(name);
                json.WriteEndArray();
                json.WriteStartArray("samples");
                foreach ((long time, double[] values) in _samples)
                {
                    json.WriteStartArray();
                    json.WriteNumberValue(time);
                    foreach (double value in values)
                        json.WriteNumberValue(value);
                    json.WriteEndArray();
                }

                json.WriteEndArray();
                json.WriteEndObject();
            }
        }

        return body.ToArray();
    }

    /// <summary>The name of a series without labels, but with the bound of a bucket or the certificate after a space. Null if it is not kept.</summary>
    private static string? NameOf(ReadOnlySpan<byte> series)
    {
        int brace = series.IndexOf((byte)'{');
        ReadOnlySpan<byte> name = brace < 0 ? series : series[..brace];
        bool isBucket = name.EndsWith("_bucket"u8);
        string family = Encoding.UTF8.GetString(isBucket ? name[..^"_bucket".Length] : name);
        if (!Families.Contains(family))
            return null;
        ReadOnlySpan<byte> label = isBucket ? "le=\""u8 : "certificate=\""u8;
        int at = series.IndexOf(label);
        if (at < 0)
            return family;
        ReadOnlySpan<byte> value = series[(at + label.Length)..];
        int end = value.IndexOf((byte)'"');
        return end < 0 ? null : $"{family} {Encoding.UTF8.GetString(value[..end])}";
    }
}
