using System.Security.Cryptography;
using Eos.Client;
using Eos.Kernel;

namespace Eos.Mount;

/// <summary>The credentials of a process. An empty string means that the credential is absent.</summary>
/// <param name="CacheHash">A hash of the contents of the ticket cache.</param>
internal sealed record ProcessLogin(uint Uid, string Token, string Key, string CacheHash)
{
    /// <summary>The timeout for reading a process's environment, which a page fault on this mount blocks.</summary>
    private static readonly TimeSpan EnvironmentTimeout = TimeSpan.FromSeconds(2);

    /// <summary>A WLCG token or grid proxy, or null.</summary>
    public GridCredential? Grid { get; init; }

    /// <summary>The <see cref="ProcessFiles.ViewOf"/> in which the file of <see cref="Grid"/> was found.</summary>
    public string View { get; init; } = "";

    /// <summary>Returns the credentials that a process names, or its ticket cache. This method may block.</summary>
    /// <returns>Null if the process has none of them.</returns>
    public static (ProcessLogin Login, byte[] Cache)? Read(ProcessEnvironment process, ProcessFiles files, uint uid)
    {
        if (process.Find("EOSAUTHZ") is { } token)
            return GridCredential.LooksLikeJwt(token)
                ? (new ProcessLogin(uid, "", "", "") { Grid = new(IsProxy: false, token, "") }, [])
                : (new ProcessLogin(uid, token, "", ""), []);
        if (process.Find("XrdSecsssENDORSEMENT") is { } key)
            return (new ProcessLogin(uid, "", key, ""), []);

        // A named cache that is unusable counts as an empty one, because the next identity may have more rights.
        var cache = process.Find("KRB5CCNAME") is { } named
            ? ReadCache(named) ?? []
            : ReadCache($"/tmp/krb5cc_{uid}") ?? ReadCache(KerberosCacheReader.DefaultOf(uid) ?? "");
        return cache is null
            ? null
            : (new ProcessLogin(uid, "", "", Convert.ToHexString(SHA256.HashData(cache))), cache);

        byte[]? ReadCache(string name)
        {
            if (!Gssapi.IsInstalled)
                return null;
            var path = name.StartsWith("FILE:", StringComparison.Ordinal) ? name["FILE:".Length..] : name;
            return path.StartsWith('/') ? files.Read(path, uid) : KerberosCacheReader.Read(name, uid);
        }
    }

    /// <summary>Fails with ENOTSUP if the process expects its files to be encrypted.</summary>
    public static async Task RequireNoSecretAsync(uint pid)
    {
        var reading = Ambient.RunBlockingAsync(() => ProcessEnvironment.Read(pid));
        await ((Task)reading.WaitAsync(EnvironmentTimeout)).ConfigureAwait(
            ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext
        );
        if (reading.IsCompleted && (await reading).Find(Encryption.SecretVariable) is not null)
            throw Encryption.Error(Encryption.SecretVariable);
    }
}
