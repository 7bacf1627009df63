using System.Runtime.CompilerServices;
using Akka.Actor;
using Akka.Configuration;

namespace Eos.Remoting;

/// <summary>The cluster keys of a node or client. They follow its key file while it runs. Thread-safe.</summary>
internal sealed class KeyRing
{
    private static readonly ConditionalWeakTable<ActorSystem, KeyRing?> All = [];

    private readonly Lock _gate = new();
    private readonly string _file;
    private ClusterKeys _keys;
    private DateTime _writtenAt;

    private KeyRing(Config config)
    {
        _file = config.GetString(KeyFile.PathKey, "");
        _keys = KeysIn(config, null);
    }

    /// <summary>The keys of now. While the file can't be read, the earlier ones count.</summary>
    public ClusterKeys Keys
    {
        get
        {
            lock (_gate)
            {
                if (_file.Length > 0)
                    Reload();
                return _keys;
            }
        }
    }

    /// <summary>Null: the configuration has no key.</summary>
    public static KeyRing? From(Config config) =>
        config.GetString(KeyFile.ClientKey, "").Length > 0 ? new KeyRing(config) : null;

    /// <summary>The one ring of an actor system; null: it has no key.</summary>
    public static KeyRing? Find(ActorSystem system) => All.GetValue(system, s => From(s.Settings.Config));

    /// <summary>Writes the secrets into the key file, then uses them.</summary>
    /// <exception cref="IOException">They are not stored, and the earlier ones count.</exception>
    /// <exception cref="UnauthorizedAccessException">The same.</exception>
    public void Store(string current, string? next)
    {
        if (_file.Length == 0)
            throw new IOException($"its settings have {KeyFile.ClientKey}, which belongs into the keytab");
        KeyFile.Replace(_file, current, next);
        lock (_gate)
            _writtenAt = default; // two writes may have one time
    }

    private void Reload()
    {
        try
        {
            var writtenAt = KeyFile.WrittenAt(_file);
            if (writtenAt == _writtenAt)
                return;
            _keys = KeysIn(KeyFile.Read(_file), _keys);
            _writtenAt = writtenAt;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException or ConfigurationException)
        {
            // somebody is copying it: the next call tries again
        }
    }

    /// <param name="known">Keys that need not be derived again.</param>
    private static ClusterKeys KeysIn(Config config, ClusterKeys? known)
    {
        var next = config.GetString(KeyFile.NextKey, "");
        return new ClusterKeys(KeyOf(config.GetString(KeyFile.ClientKey)), next.Length > 0 ? KeyOf(next) : null);

        ClusterKey KeyOf(string secret) =>
            new[] { known?.Current, known?.Next }.FirstOrDefault(key => key?.Secret == secret)
            ?? new ClusterKey(secret);
    }
}
