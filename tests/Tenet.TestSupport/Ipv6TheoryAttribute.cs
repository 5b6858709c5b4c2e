using System.Net;
using System.Net.NetworkInformation;

namespace Tenet.TestSupport;

/// <summary>Cases that need the address ::1.</summary>
[AttributeUsage(AttributeTargets.Method)]
internal sealed class Ipv6TheoryAttribute : TheoryAttribute
{
    public Ipv6TheoryAttribute()
    {
        if (!IPGlobalProperties.GetIPGlobalProperties().GetUnicastAddresses().Any(static one => one.Address.Equals(IPAddress.IPv6Loopback)))
            Skip = "this machine has no IPv6";
    }
}
