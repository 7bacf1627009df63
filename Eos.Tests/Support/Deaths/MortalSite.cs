using Eos.Tests.Processes;

namespace Eos.Tests.Support.Deaths;

/// <summary>Marks a test that needs a <see cref="MortalSite"/>.</summary>
public sealed class MortalSiteFactAttribute : FactAttribute
{
    private static readonly Lazy<bool> HasPrograms = new(() =>
        TinyMount.Run("sh", "-c", "PATH=$PATH:/usr/sbin; nft --version >&2 && /usr/bin/python3 -c 'import XRootD'")
        == ""
    );

    public MortalSiteFactAttribute(params string[] programs)
    {
        Skip = new SiteFactAttribute(["curl", "openssl", "fusermount3", .. programs]).Skip;
        Skip ??=
            HasPrograms.Value && File.Exists("/dev/loop-control")
                ? null
                : "needs loop devices, and the Debian packages nftables and python3-xrootd";
    }
}

/// <summary>The first-day instance with default timers, on machines that can lose packets and power.</summary>
internal static class MortalSite
{
    /// <summary>Sets up the instance, and runs a script that can use the functions of <c>deaths.sh</c>.</summary>
    /// <param name="progress">Receives the lines that the script writes to descriptor 3.</param>
    public static async Task RunAsync(string lines, TimeSpan limit, Action<string> progress)
    {
        const string functions = ". repository/Eos.Tests/Support/Deaths/deaths.sh\n";
        var site = new SiteNetwork();
        try
        {
            await site.StartMachinesAsync();
            await site.RunAsync(functions + "for host in host1 host2 host3; do machine install $host; done");
            await site.SetUpInstanceAsync();
            await site.RunAsync(functions + lines, limit, progress);
        }
        finally
        {
            await site.DisposeAsync();
        }
    }
}
