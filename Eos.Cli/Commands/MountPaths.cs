using System.Text;
using Eos.Api;
using Eos.Cli.Sync;
using Eos.Kernel;

namespace Eos.Cli.Commands;

/// <summary>Translates paths on a mount into paths of the instance, by asking the mount.</summary>
internal static class MountPaths
{
    private const string NameKey = "eos.name",
        BirthTimeKey = "eos.btime";

    /// <summary>
    /// Resolves a typed path like <see cref="Session.Path"/>, unless that leads outside <c>/eos</c> and the local path
    /// is on a mount. The entry need not exist.
    /// </summary>
    /// <exception cref="EosException">EXDEV: the mount shows another instance. EINVAL: a top folder.</exception>
    public static async Task<string> ResolvePathAsync(this Session session, string typed, CancellationToken cancel)
    {
        var remote = session.Path(typed);
        var isRemote =
            session.Terminal.IsServerSide
            || EntryNumber.IsOne(typed)
            || RemotePath.IsWithin(remote, "/eos")
            || (session.Directory != "/" && !typed.StartsWith('/'));
        if (isRemote || !OperatingSystem.IsLinux())
            return remote;

        var local = RemotePath.Resolve("/", Path.GetFullPath(typed));
        var directory = local;
        while (!Directory.Exists(directory))
            directory = RemotePath.Parent(directory);

        // The final dot follows a symbolic link to the directory.
        var path = Read(local, NameKey);
        var name = Read($"{directory}/.", NameKey);
        if (name == "" && string.IsNullOrEmpty(path))
            throw new EosException(Errno.Invalid, $"{typed}: is not in your home, a team's directory or a share");
        if (name is [_, ..])
        {
            var stored = await session.Client.StatAsync(name, cancel);
            if (stored.Attributes.Times.Born.ToString() != Read($"{directory}/.", BirthTimeKey))
                throw new EosException(Errno.CrossDevice, $"{typed}: is on a mount of another instance");
            path = string.IsNullOrEmpty(path) ? name + local[directory.Length..] : path;
        }

        return path is null ? remote : session.Path(typed.EndsWith('/') ? $"{path}/" : path);
    }

    /// <summary>Returns an attribute that a mount computes, or null if the entry is not on a mount.</summary>
    private static string? Read(string local, string key)
    {
        try
        {
            return Encoding.UTF8.GetString(LocalPath.Of(local).GetAttribute(key));
        }
        catch (EosException)
        {
            return null;
        }
    }
}
