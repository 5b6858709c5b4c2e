using System.Text.RegularExpressions;
using Tenet.App.CommandLine;
using YamlDotNet.Core;

namespace Tenet.App.Checking;

/// <summary>Works out how the containers of a Kubernetes manifest start etcd. It reads the ConfigMaps in the same file, and no Secret.</summary>
internal sealed partial class Manifest(string text, Remarks remarks)
{
    private readonly YamlNode[] _objects = ObjectsOf(text);

    public List<MemberStart> Read()
    {
        List<MemberStart> starts = [];
        foreach (YamlNode owner in _objects.Where(static one => one.Text("kind") is "Pod" or "StatefulSet" or "Deployment" or "DaemonSet"))
        {
            YamlNode? pod = owner.At("spec", "template", "spec") ?? owner.At("spec");
            IReadOnlyList<YamlNode> containers = pod.List("containers");
            // Beside a server, other containers of etcd's image only run its tools.
            Func<YamlNode, bool> isMember = containers.Any(RunsServer) ? RunsServer : HasImageOfServer;
            starts.AddRange(containers.Where(isMember).Select(container => StartOf(owner, pod, container)));
        }

        return starts.Count > 0 ? starts : throw new FormatException("no container in it runs etcd");
    }

    private static YamlNode[] ObjectsOf(string text)
    {
        try
        {
            return [.. YamlReader.Read(text, int.MaxValue).SelectMany(static root => root.List("items").Prepend(root))];
        }
        catch (YamlException malformed)
        {
            throw new FormatException($"line {malformed.Start.Line} is not valid YAML. Render a template first", malformed);
        }
    }

    private static bool RunsServer(YamlNode container) => CommandOf(container) is [var program, ..] && MemberStart.IsServer(program);

    private static bool HasImageOfServer(YamlNode container) => MemberStart.IsServer(Path.GetFileName(container.Text("image")).Split(':', '@')[0]);

    /// <summary>Empty if the image's own script starts the server, as Bitnami's does.</summary>
    private static string[] CommandOf(YamlNode container)
    {
        string[] words = [.. container.List("command").Concat(container.List("args")).Select(static word => word.Text())];
        if (words is [not ['-', ..], ..])
            return words;
        return HasImageOfServer(container) && !container.Text("image").Contains("bitnami", StringComparison.Ordinal) ? ["etcd", .. words] : [];
    }

    private MemberStart StartOf(YamlNode owner, YamlNode? pod, YamlNode container)
    {
        Dictionary<string, string> variables = [];
        foreach (YamlNode source in container.List("envFrom"))
            Import(source, variables);
        foreach (YamlNode variable in container.List("env"))
            variables[variable.Text("name")] = variable.At("valueFrom") is { } source ? ValueFrom(source, owner) : Expanded(variable.Text("value"), variables);
        return new([.. CommandOf(container).Select(word => Expanded(word, variables))], variables)
        {
            ReadFile = path => MountedText(pod, MountOf(container, path), path),
            Keeps = path => MountOf(container, path + "/member") is { } mount && VolumeOf(pod, mount).At("emptyDir") is null,
        };
    }

    private void Import(YamlNode source, Dictionary<string, string> variables)
    {
        if (DataOf(source.Text("configMapRef", "name")) is not YamlMap data)
        {
            remarks.Unknown($"line {source.Line} takes variables from a Secret, or from a ConfigMap in another file. Give /proc/<pid> of the running etcd instead");
            return;
        }

        foreach (YamlEntry entry in data.Entries)
            variables[source.Text("prefix") + entry.Key.Value] = entry.Value.Text();
    }

    private YamlNode? DataOf(string configMap) => Array.Find(_objects, one => one.Text("kind") == "ConfigMap" && one.Text("metadata", "name") == configMap).At("data");

    /// <summary>No check depends on which pod it is, so examples stand for its name and address.</summary>
    private string ValueFrom(YamlNode source, YamlNode owner) => source.Text("fieldRef", "fieldPath") switch
    {
        "metadata.name" => owner.Text("metadata", "name") + "-0",
        "metadata.namespace" or "spec.nodeName" => "example",
        "status.podIP" or "status.hostIP" => "192.0.2.1",
        _ => DataOf(source.Text("configMapKeyRef", "name")).At(source.Text("configMapKeyRef", "key"))?.Text() ?? MemberStart.Unknown.ToString(),
    };

    /// <summary>A name that the container does not define may be one of the variables that Kubernetes adds.</summary>
    private static string Expanded(string word, Dictionary<string, string> variables)
    {
        long length = 0;
        return Reference().Replace(word, match =>
        {
            string value = match.Groups[1].Success ? variables.GetValueOrDefault(match.Groups[1].Value, MemberStart.Unknown.ToString()) : "$";
            length += value.Length;
            return length <= SettingsFile.BytesMax ? value : throw new FormatException("a variable is too long");
        });
    }

    private static YamlNode? MountOf(YamlNode container, string path) => container.List("volumeMounts")
        .Where(mount => (path + "/").StartsWith(mount.Text("mountPath").TrimEnd('/') + "/", StringComparison.Ordinal))
        .MaxBy(static mount => mount.Text("mountPath").Length);

    private static YamlNode? VolumeOf(YamlNode? pod, YamlNode? mount) => pod.List("volumes").FirstOrDefault(volume => volume.Text("name") == mount.Text("name"));

    private string MountedText(YamlNode? pod, YamlNode? mount, string path)
    {
        YamlNode? map = VolumeOf(pod, mount).At("configMap");
        string name = (mount.Text("subPath") + path[mount.Text("mountPath").TrimEnd('/').Length..]).TrimStart('/');
        string key = map.List("items").FirstOrDefault(item => item.Text("path") == name)?.Text("key") ?? name;
        return DataOf(map.Text("name")).At(key)?.Text() ?? throw new FormatException($"its settings are in {path}, which is in no ConfigMap here. Give that file instead");
    }

    [GeneratedRegex(@"\$\$|\$\(([-\w.]+)\)")]
    private static partial Regex Reference();
}
