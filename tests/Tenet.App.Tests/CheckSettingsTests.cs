using System.Text;
using Tenet.App.Checking;

namespace Tenet.App.Tests;

/// <summary><c>tenet check-settings</c>, with files as Windows saves them.</summary>
public sealed class CheckSettingsTests : IDisposable
{
    private const string Accepted = "Tenet accepts";
    private const string Secret = "hunter2";
    private const string Service = "[Service]\nExecStart=/usr/bin/etcd ";
    private const string Pod = "apiVersion: v1\nkind: Pod\nspec:\n  containers:\n  - ";

    private const string Set = """
        apiVersion: v1
        kind: ConfigMap
        metadata: {name: settings}
        data: {ETCD_SNAPSHOT_COUNT: "5", etcd.yml: "nmae: a"}
        ---
        ---
        apiVersion: apps/v1
        kind: StatefulSet
        metadata: {name: etcd}
        spec:
          template:
            spec:
              volumes: [{name: conf, configMap: {name: settings}}, {name: tmp, emptyDir: {}}]
              containers:
              - {image: "etcd:3.5", command: [sh, -c, backup]}
              - image: etcd:3.5
                command: [/usr/local/bin/etcd, "--listen-peer-urls=$(PEER)", --data-dir=/data]
                volumeMounts: [{name: data, mountPath: /data}, {name: conf, mountPath: /conf/}, {name: tmp, mountPath: /tmp}]
                envFrom: [{configMapRef: {name: settings}}]
                env:
                - {name: IP, valueFrom: {fieldRef: {fieldPath: status.podIP}}}
                - {name: PEER, value: "http://$(IP):2380"}
                - {name: HIDDEN, valueFrom: {secretKeyRef: {name: s, key: k}}}
                args:
        """;

    private readonly TemporaryDirectory _root = new();

    public void Dispose() => _root.Dispose();

    [Theory]
    [InlineData("name: a\ndata-dir: /a", 0, Accepted)]
    [InlineData("nmae: a", 7, "did you mean name")]
    [InlineData("force-new-cluster: true", 7, "would split")]
    [InlineData("discovery-config: {client: {auth: {password: *hunter2 }}}", 7, "unknown anchor")]
    [InlineData("backup-url: s3://me:hunter2@bucket", 7, "--backup-url")]
    [InlineData("# nothing", 8, "no settings")]
    [InlineData("#[Member]\nETCD_SNAPSHOT_COUNT=\"5\" \nETCD_ROOT_PASSWORD=hunter2", 0, "ETCD_ROOT_PASSWORD is not a setting")]
    [InlineData("export ETCD_PROXY='on'", 7, "--proxy=on")]
    [InlineData("ETCD_SNAPSHOT_COUNT=$COUNT", 8, "ETCD_SNAPSHOT_COUNT")]
    [InlineData("ETCD_DATA_DIR=/a\nDAEMON_ARGS=\"--name a \\\n --debug\"", 7, "not defined: -debug")]
    [InlineData(Service + "\\\n# a comment\n --name 'a b' \\\n --max-wals=${N} $MORE\nEnvironment=N=3 \"MORE=--data-dir /a\"", 0, Accepted)]
    [InlineData(Service + "--name=a\nEnvironment=ETCD_NAME=b", 7, "both set")]
    [InlineData(Service + "--max-wals=${N}\nEnvironmentFile=-/no/such/file", 8, "not here")]
    [InlineData(Service + "--discovery-password a hunter2", 7, "argument 3")]
    [InlineData(Service + "---discovery-password=hunter2 '--discovery-password hunter2' --max-wals --discovery-password=hunter2", 7, "bad flag syntax")]
    [InlineData("[Service]\nExecStart=/bin/sh -c 'etcd --name a'", 8, "/proc/")]
    [InlineData(Service + "grpc-proxy start", 8, "subcommand")]
    [InlineData(Pod + "image: bitnami/etcd:3.5", 8, "/proc/")]
    [InlineData(Pod + "image: nginx", 8, "no container")]
    [InlineData(Pod + "image: {{ .Values.image }}", 8, "Render")]
    [InlineData(Set, 0, Accepted)]
    [InlineData(Set + " [--snapshot-count=6]", 7, "both set")]
    [InlineData(Set + " [--config-file=/conf/etcd.yml]", 7, "did you mean name")]
    [InlineData(Set + " [--config-file=/other.yml]", 8, "Give that file")]
    [InlineData(Set + " [--data-dir=/tmp/etcd]", 7, "no lasting volume")]
    [InlineData(Set + " [--max-wals=$(HIDDEN)]", 8, "outside the file")]
    public void A_file_is_judged_as_the_server_would_and_its_secrets_stay_in_it(string text, int exitCode, string says) => Says(Save("file", text), exitCode, says);

    [Theory]
    [InlineData("ETCD_PROXY=on", "obstacle", "--proxy=on is not supported")]
    [InlineData("ETCD_PROXY=off", "note", "--proxy is a flag of etcd 3.5 and has no effect")]
    [InlineData("ETCD_DISCOVERY=http://127.0.0.1:1/token", "obstacle", "--discovery is not supported")]
    [InlineData("ETCD_PROXY=on\nETCD_SNAPSHOT_COUNT=$COUNT", "note", "--proxy=on is not supported")]
    public void An_old_flag_gets_one_remark_which_says_whether_it_is_refused(string text, string level, string says)
    {
        string path = Save("file", text);
        using StringWriter output = new();
        CheckCommand.Run([path], output);
        string remark = Assert.Single(output.ToString().Split('\n'), line => line.Contains(": --", StringComparison.Ordinal));
        Assert.StartsWith($"{level}: {path}: {says}", remark, StringComparison.Ordinal);
    }

    [LinuxFact]
    public void An_installed_unit_is_read_with_its_drop_ins_and_the_files_that_they_name()
    {
        string unit = Save("lib/systemd/system/etcd.service", Service + "$DAEMON_ARGS\nEnvironment=ETCD_NAME=%H ETCD_PROXY=off\nEnvironmentFile=-/etc/default/%p");
        Says(unit, 0, "does not exist");
        Save("etc/default/etcd", "ETCD_PROXY=on");
        Says(unit, 7, "--proxy=on");

        Save("lib/systemd/system/etcd.service.d/own.conf", Service + "--hidden-by-the-next");
        string dropIn = Save("etc/systemd/system/etcd.service.d/own.conf", "[Service]\nExecStart=\nExecStart=-/usr/bin/etcd --config-file /etc/etcd.yml");
        Says(unit, 8, "no such file");
        Save("etc/etcd.yml", $"data-dir: {_root["data"]}\nlog-outputs: [{_root["log"]}]\naudit-log: {_root["audit"]}\nbackup-url: file://{_root["archive"]}");
        Says(dropIn, 0, Accepted);
        Assert.Equal([_root["etc"], _root["lib"]], Directory.GetFileSystemEntries(_root.Path).Order(StringComparer.Ordinal));
    }

    private static void Says(string path, int exitCode, string text)
    {
        using StringWriter output = new();
        Assert.True(CheckCommand.Run([path], output) == exitCode, output.ToString());
        Assert.Contains(text, output.ToString());
        Assert.DoesNotContain(Secret, output.ToString());
    }

    private string Save(string name, string text)
    {
        Directory.CreateDirectory(Path.GetDirectoryName(_root[name])!);
        File.WriteAllText(_root[name], (text + "\n").ReplaceLineEndings("\r\n"), Encoding.UTF8);
        return _root[name];
    }
}
