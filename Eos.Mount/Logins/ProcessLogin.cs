using System.Security.Cryptography;
using System.Text;
using Eos.Kernel;

namespace Eos.Mount;

/// <summary>The credentials of a process. An empty string means that the credential is absent.</summary>
/// <param name="CacheHash">A hash of the contents of the ticket cache.</param>
internal sealed record ProcessLogin(uint Uid, string Token, string Key, string CacheHash)
{
    private const int MaxCacheSize = 1 << 20;

    /// <summary>The timeout for reading a process's environment, which a page fault on this mount blocks.</summary>
    private static readonly TimeSpan EnvironmentTimeout = TimeSpan.FromSeconds(2);

    /// <summary>Reads a process's initial environment and current ticket cache. This method may block.</summary>
    /// <returns>Null if the process has no credentials.</returns>
    public static (ProcessLogin Login, byte[] Cache)? Read(uint pid, uint uid)
    {
        var variables = EnvironmentOf(pid);
        if (Find("EOSAUTHZ") is { } token)
            return (new ProcessLogin(uid, token, "", ""), []);
        if (Find("XrdSecsssENDORSEMENT") is { } key)
            return (new ProcessLogin(uid, "", key, ""), []);

        if (!Gssapi.IsInstalled)
            return null;

        var cache = Find("KRB5CCNAME") is { } named
            ? ReadCache(named)
            : ReadCache($"/tmp/krb5cc_{uid}") ?? ReadCache(KerberosCacheReader.DefaultOf(uid) ?? "");
        return cache is null
            ? null
            : (new ProcessLogin(uid, "", "", Convert.ToHexString(SHA256.HashData(cache))), cache);

        byte[]? ReadCache(string name)
        {
            var path = name.StartsWith("FILE:", StringComparison.Ordinal) ? name["FILE:".Length..] : name;
            return path.StartsWith('/')
                ? ReadOwnedFile($"/proc/{pid}/root{path}", uid)
                : KerberosCacheReader.Read(name, uid);
        }

        string? Find(string variable) =>
            Array
                .Find(variables, one => one.StartsWith($"{variable}=", StringComparison.Ordinal))
                ?[(variable.Length + 1)..]
                is { Length: > 0 } value
                ? value
                : null;
    }

    /// <summary>Fails with ENOTSUP if the process expects its files to be encrypted.</summary>
    public static async Task RequireNoSecretAsync(uint pid)
    {
        const string prefix = Encryption.SecretVariable + "=";
        var reading = Ambient.RunBlockingAsync(() => EnvironmentOf(pid));
        await ((Task)reading.WaitAsync(EnvironmentTimeout)).ConfigureAwait(
            ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext
        );
        var variables = reading.IsCompleted ? await reading : [];
        if (Array.Exists(variables, one => one.StartsWith(prefix, StringComparison.Ordinal) && one != prefix))
            throw Encryption.Error(Encryption.SecretVariable);
    }

    private static string[] EnvironmentOf(uint pid)
    {
        try
        {
            return Encoding.UTF8.GetString(File.ReadAllBytes($"/proc/{pid}/environ")).Split('\0');
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return []; // The process has exited or is not visible.
        }
    }

    /// <summary>Reads only a regular file that the caller owns, since the mount may be more privileged.</summary>
    private static byte[]? ReadOwnedFile(string path, uint uid)
    {
        using var place = Libc.OpenPathOnly(path);
        if (place.IsInvalid || Libc.OwnerOfRegularFile(place) != uid)
            return null;

        try
        {
            using var file = File.OpenHandle($"/proc/self/fd/{place.DangerousGetHandle()}", share: FileShare.ReadWrite);
            var bytes = new byte[Math.Min(RandomAccess.GetLength(file), MaxCacheSize)];
            return RandomAccess.Read(file, bytes, 0) is > 0 and var length ? bytes[..length] : null;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return null;
        }
    }
}
