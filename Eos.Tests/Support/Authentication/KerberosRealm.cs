using System.Globalization;

namespace Eos.Tests.Support;

/// <summary>A test that is skipped unless Kerberos and xrdcp are installed.</summary>
public sealed class KerberosFactAttribute : FactAttribute
{
    public KerberosFactAttribute() =>
        Skip = Child.Missing(
            "needs a KDC and xrdcp (Debian packages krb5-kdc, krb5-admin-server, krb5-user, xrootd-client)",
            KerberosRealm.Server,
            KerberosRealm.Database,
            KerberosRealm.Administrator,
            "kinit",
            "xrdcp"
        );
}

/// <summary>A private Kerberos realm, EOS.TEST, with all its files in one folder and its KDC on loopback.</summary>
internal sealed class KerberosRealm(TemporaryFolder folder) : IDisposable
{
    // Full paths, because /usr/sbin is not in every user's PATH.
    public const string Server = "/usr/sbin/krb5kdc",
        Database = "/usr/sbin/kdb5_util",
        Administrator = "/usr/sbin/kadmin.local";
    private const string Password = "secret";

    private readonly int _port = FreePort.Take(1)[0];
    private System.Diagnostics.Process? _server;

    /// <summary>The environment variables that make programs use only this realm.</summary>
    public (string, string?)[] Environment =>
        [
            ("KRB5_CONFIG", folder.Of("krb5.conf")),
            ("KRB5_KDC_PROFILE", folder.Of("kdc.conf")),
            ("KRB5RCACHEDIR", folder.Path),
        ];

    /// <summary>Starts the KDC and waits until it responds.</summary>
    public async Task StartAsync()
    {
        var place = string.Create(CultureInfo.InvariantCulture, $"127.0.0.1:{_port}");
        await File.WriteAllTextAsync(
            folder.Of("krb5.conf"),
            $$"""
            [libdefaults]
              default_realm = EOS.TEST
              dns_lookup_kdc = false
              dns_canonicalize_hostname = false
            [realms]
              EOS.TEST = {
                kdc = {{place}}
              }
            [logging]
              kdc = FILE:{{folder.Of("kdc.log")}}
              admin_server = FILE:{{folder.Of("kdc.log")}}
            """
        );
        await File.WriteAllTextAsync(
            folder.Of("kdc.conf"),
            $$"""
            [realms]
              EOS.TEST = {
                database_name = {{folder.Of("principal")}}
                key_stash_file = {{folder.Of("stash")}}
                acl_file = {{folder.Of("kadm5.acl")}}
                kdc_listen = {{place}}
                kdc_tcp_listen = {{place}}
              }
            """
        );
        await RunAsync(Database, "create", "-s", "-W", "-P", Password);
        await RunAsync(Administrator, "addprinc", "-pw", Password, "first");
        _server = Child.Start(Server, ["-n"], Environment);
        await Eventually.Is(() => TryLogInAsync("first"), outcome => outcome.Code == 0, "the server answers");
    }

    /// <summary>Adds a service principal and returns the path of its keytab.</summary>
    public async Task<string> AddServiceAsync(string principal)
    {
        var keytab = folder.Of("service.keytab");
        await RunAsync(Administrator, "addprinc", "-randkey", principal);
        await RunAsync(Administrator, "ktadd", "-k", keytab, principal);
        return keytab;
    }

    /// <summary>Adds a user, logs in, and returns the environment variables that select the user's tickets.</summary>
    public async Task<(string, string?)[]> AddUserAsync(string name)
    {
        await RunAsync(Administrator, "addprinc", "-pw", Password, name);
        var outcome = await TryLogInAsync(name);
        Assert.True(outcome.Code == 0, outcome.Output + outcome.Error);
        return [.. Environment, TicketsOf(name)];
    }

    public void Dispose()
    {
        _server?.Kill();
        _server?.Dispose();
    }

    private (string, string?) TicketsOf(string name) =>
        ("KRB5CCNAME", "FILE:" + folder.Of("tickets-" + name.Replace('/', '-')));

    private Task<Outcome> TryLogInAsync(string name) =>
        Child.RunAsync("kinit", [name], [.. Environment, TicketsOf(name)], "secret\n"u8.ToArray());

    private async Task RunAsync(string program, params string[] args)
    {
        var outcome = await Child.RunAsync(program, args, Environment);
        Assert.True(
            outcome.Code == 0,
            $"{program} {string.Join(' ', args)}: {outcome.Code}\n{outcome.Output}{outcome.Error}"
        );
    }
}
