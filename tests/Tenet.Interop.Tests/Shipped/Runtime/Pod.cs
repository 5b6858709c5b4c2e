using System.Text.Json.Nodes;
using System.Text.RegularExpressions;

namespace Tenet.Interop.Tests.Shipped.Runtime;

/// <summary>Does with a pod's spec what a kubelet does. It applies neither limits of resources nor a seccomp profile.</summary>
internal sealed class Pod(JsonNode spec, Node node)
{
    private readonly JsonNode _container = Assert.Single(spec["containers"].Items());

    public string ImageName => _container["image"].Text();

    /// <param name="image">The image that <see cref="ImageName"/> names.</param>
    /// <param name="volume">Gives the directory of a volume by its name.</param>
    public Container Start(Image image, Func<string, string> volume)
    {
        _container.HasOnly(
            "name", "image", "imagePullPolicy", "command", "args", "env", "ports", "resources", "securityContext", "volumeMounts",
            "startupProbe", "livenessProbe", "readinessProbe", "terminationMessagePath", "terminationMessagePolicy");
        (JsonNode? ofPod, JsonNode? ofContainer) = (spec["securityContext"], _container["securityContext"]);
        ofPod.HasOnly("runAsNonRoot", "runAsUser", "fsGroup", "fsGroupChangePolicy", "seccompProfile");
        ofContainer.HasOnly("allowPrivilegeEscalation", "readOnlyRootFilesystem", "capabilities");

        Dictionary<string, string> variables = _container["env"].Items().ToDictionary(static variable => variable["name"].Text(), ValueOf);
        string Expand(Match found) => found.Value == "$$" ? "$" : variables.GetValueOrDefault(found.Groups[1].Value, found.Value);
        string[] Expanded(string key) => [.. _container[key].Texts().Select(word => Regex.Replace(word, @"\$\$|\$\((\w+)\)", Expand))];
        return new Container(new ContainerSettings(image)
        {
            Node = node,
            EntryPoint = Expanded("command"),
            Arguments = Expanded("args"),
            Variables = [.. variables.Select(static variable => $"{variable.Key}={variable.Value}")],
            User = ofPod?["runAsUser"]?.Text() ?? image.User,
            MoreGroup = ofPod?["fsGroup"]?.Text(),
            ReadOnlyRoot = ofContainer?["readOnlyRootFilesystem"].Text() == "true",
            Volumes = [.. _container["volumeMounts"].Items().Select(mount => (volume(mount["name"].Text()), mount["mountPath"].Text()))],
        });
    }

    /// <summary>Waits until all three probes succeed.</summary>
    public async Task PassesProbesAsync(Container container)
    {
        foreach (string url in ProbeUrls())
            await container.AnswersAsync(url, from: spec["hostNetwork"].Text() == "true" ? node : null);
    }

    private IEnumerable<string> ProbeUrls()
    {
        foreach (string probe in (string[])["startupProbe", "livenessProbe", "readinessProbe"])
        {
            JsonNode request = _container[probe]!["httpGet"]!;
            string port = request["port"].Text();
            port = _container["ports"].Items().SingleOrDefault(named => named["name"].Text() == port)?["containerPort"].Text() ?? port;
            yield return $"{request["scheme"]?.Text() ?? "HTTP"}://{request["host"]?.Text() ?? node.Address}:{port}{request["path"].Text()}";
        }
    }

    private string ValueOf(JsonNode variable)
    {
        if (variable["valueFrom"] is not { } source)
            return variable["value"].Text();
        Assert.Equal("metadata.name", source["fieldRef"]!["fieldPath"].Text());
        return node.Name;
    }
}
