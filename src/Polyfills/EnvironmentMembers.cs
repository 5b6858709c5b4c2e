using System.Diagnostics;

namespace System;

internal static class EnvironmentMembers
{
    extension(Environment)
    {
        public static (TimeSpan UserTime, TimeSpan PrivilegedTime, TimeSpan TotalTime) CpuUsage
        {
            get
            {
                using var process = Process.GetCurrentProcess();
                return (process.UserProcessorTime, process.PrivilegedProcessorTime, process.TotalProcessorTime);
            }
        }
    }
}
