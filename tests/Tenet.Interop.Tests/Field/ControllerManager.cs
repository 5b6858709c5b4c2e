namespace Tenet.Interop.Tests.Field;

/// <summary>A kube-controller-manager with the controllers that need no node. It listens on no port, and calls only the API server.</summary>
internal static class ControllerManager
{
    private const string Controllers = "namespace,garbagecollector,serviceaccount,root-ca-cert-publisher,statefulset,endpoint,endpointslice,"
        + "persistentvolume-binder,pvc-protection,pv-protection";

    public static RunningProgram Start(Site site, string kubeconfig) => site.Start("kube-controller-manager", ApiServer.ControllerManager,
    [
        $"--kubeconfig={kubeconfig}",
        $"--controllers={Controllers}",
        $"--flex-volume-plugin-dir={site["flex"]}",
        "--bind-address=127.0.0.1",
        "--secure-port=0",
        "--leader-elect=false",
    ]);
}
