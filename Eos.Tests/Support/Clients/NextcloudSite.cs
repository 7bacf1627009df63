using Eos.Tests.Processes;

namespace Eos.Tests.Support;

/// <summary>Marks a test that needs a site, and the client that <c>.ci/sync-client</c> installs.</summary>
public sealed class NextcloudFactAttribute : FactAttribute
{
    public NextcloudFactAttribute(params string[] programs) =>
        Skip = new SiteFactAttribute(["curl", .. programs]).Skip
            ?? (File.Exists(NextcloudSite.Program) ? null : "needs nextcloudcmd: run .ci/sync-client");
}

/// <summary>The first node of the first-day instance, and laptops that sync with it.</summary>
public sealed class NextcloudSite : IAsyncLifetime
{
    public static string Program { get; } =
        Path.Combine(
            Environment.GetEnvironmentVariable("XDG_CACHE_HOME")
                ?? Path.Combine(Environment.GetFolderPath(Environment.SpecialFolder.UserProfile), ".cache"),
            "eos/sync-client/nextcloudcmd"
        );

    public SiteNetwork Network { get; } = new();

    public async Task InitializeAsync()
    {
        if (!SiteNetwork.IsPossible)
            return;
        await Network.StartMachinesAsync();
        await Network.RunAsync(
            $"""
            on host1 install -d -o eos /srv/eos
            on host1 sudo -u eos eos {string.Join(' ', Guide.FirstNodeArguments)}
            on host1 systemctl start eos
            soon on host1 openssl x509 -in /var/lib/eos/authority.pem -out /mnt/ca.pem
            soon web https://host1:8445/minio/health/ready
            soon admin vid anonymous off
            """
        );
    }

    public Task DisposeAsync() => Network.DisposeAsync();

    /// <summary>Returns a script that can use the functions of <c>nextcloud.sh</c>.</summary>
    public static string ScriptOf(string lines) =>
        $"export NEXTCLOUDCMD='{Program}'; . repository/Eos.Tests/Support/Site/nextcloud.sh\n{lines}";

    public Task<string> RunAsync(string lines) => Network.RunAsync(ScriptOf(lines));
}
