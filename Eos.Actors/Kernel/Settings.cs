using System.Runtime.CompilerServices;
using Akka.Configuration;

namespace Eos.Kernel;

/// <summary>
/// Reads one section of the configuration. A missing or invalid key causes a <see cref="ConfigurationException"/> that
/// names the key. All defaults are in eos.reference.conf, not in code.
/// </summary>
public sealed class Settings
{
    /// <summary>Adding the defaults compares every key, and a node reads many sections of one configuration.</summary>
    private static readonly ConditionalWeakTable<Config, Config> WithDefaults = [];

    private readonly Config _config;
    private readonly string _path;
    private readonly ICollection<string>? _reads;

    /// <param name="reads">Collects the full name of every key that is read.</param>
    public Settings(Config config, string path, ICollection<string>? reads = null)
    {
        _config = ReferenceEquals(config, Reference)
            ? config
            : WithDefaults.GetValue(config, given => given.WithFallback(Reference));
        _path = path;
        _reads = reads;
    }

    /// <summary>The defaults of all Eos settings, from the embedded <c>eos.reference.conf</c>.</summary>
    public static Config Reference { get; } = Embedded("eos.reference.conf");

    /// <summary>Loads a configuration file that is embedded in this assembly.</summary>
    public static Config Embedded(string name)
    {
        using var stream = typeof(Settings).Assembly.GetManifestResourceStream(name)
            ?? throw new InvalidOperationException($"the embedded resource {name} was not found");
        using var reader = new StreamReader(stream);
        return ConfigurationFactory.ParseString(reader.ReadToEnd());
    }

    /// <summary>Returns a subsection.</summary>
    public Settings Section(string key) => new(_config, $"{_path}.{key}", _reads);

    public TimeSpan Duration(string key) =>
        Read(key, "a duration such as 500ms, 10s or 2h", p =>
            PlainDuration(_config.GetString(p)) ?? _config.GetTimeSpan(p, null, allowInfinite: false)
        );

    public int Int(string key) => Read(key, "a whole number of at most 2147483647", p => _config.GetInt(p));

    public double Real(string key) => Read(key, "a number such as 0.5", p => _config.GetDouble(p));

    public bool Flag(string key) => Read(key, "on or off", p => _config.GetString(p)?.ToLowerInvariant() switch
            {
                "on" or "true" or "yes" => true,
                "off" or "false" or "no" => false,
                _ => throw new FormatException(),
            });

    public string Text(string key) => Read(key, "a text", p => _config.GetString(p));

    public IReadOnlyList<string> Texts(string key) =>
        Read(key, "a list such as [a, b]", p => (IReadOnlyList<string>)[.. _config.GetStringList(p)]);

    /// <summary>Reads a size in bytes, such as <c>64KiB</c> or <c>1G</c>.</summary>
    public long Bytes(string key) =>
        Read(key, "a size such as 64 KiB or 1 GiB", p => _config.GetByteSize(p) ?? throw new FormatException());

    /// <summary>Reads permission bits in octal.</summary>
    public int Octal(string key) =>
        Read(key, "an octal number such as 0644", p => Convert.ToInt32(_config.GetString(p), 8));

    internal TimeSpan Duration(string key, TimeSpan min, TimeSpan? max = null, string? note = null) =>
        InRange(key, Duration(key), min, max, note);

    internal int Int(string key, int min, int? max = null) => InRange(key, Int(key), min, max);

    internal double Real(string key, double min, double max) => InRange(key, Real(key), min, max);

    internal long Bytes(string key, long min, long? max = null, string? note = null) =>
        InRange(key, Bytes(key), min, max, note, SettingRange.FormatSize);

    /// <summary>Reads a TCP port, which may be 0.</summary>
    internal int Port(string key) => Int(key, 0, ushort.MaxValue);

    /// <summary>Like <see cref="SettingRange.Check"/>, but throws <see cref="ConfigurationException"/>.</summary>
    internal T InRange<T>(
        string key,
        T value,
        T min,
        T? max = null,
        string? note = null,
        Func<T, string>? format = null
    )
        where T : struct, IComparable<T> =>
        SettingRange.FindError(FullName(key), value, min, max, note, format) is { } error
            ? throw new ConfigurationException(error)
            : value;

    /// <summary>Creates the error for a value that breaks a rule other than a range.</summary>
    internal ConfigurationException Invalid(string key, string expected, string value) =>
        new($"{FullName(key)} must be {expected}, but is '{value}'");

    internal string FullName(string key) => RenamedSettings.CurrentName($"{_path}.{key}");

    /// <summary>
    /// Parses whole seconds or milliseconds, or returns null. This avoids Akka.NET's parser, whose regular expression
    /// takes a fifth of a short command's run time to compile.
    /// </summary>
    private static TimeSpan? PlainDuration(ReadOnlySpan<char> text) =>
        text switch
        {
            [.. var number, 'm', 's'] when Digits.Parse<int>(number) is { } count => TimeSpan.FromMilliseconds(count),
            [.. var number, 's'] when Digits.Parse<int>(number) is { } count => TimeSpan.FromSeconds(count),
            _ => null,
        };

    private T Read<T>(string key, string expected, Func<string, T> read)
    {
        var path = FullName(key);
        _reads?.Add(path);
        // Only current names have defaults, so a former name that is present was set by the user.
        var source = RenamedSettings.FormerName(path) is { } former && _config.HasPath(former) ? former : path;
        if (!_config.HasPath(path))
            throw new ConfigurationException($"{path} is not set");
        try
        {
            return read(source);
        }
        catch (Exception e)
            when (e
                    is FormatException
                        or OverflowException
                        or InvalidCastException
                        or ArgumentException
                        or NotSupportedException
            )
        {
            var value = _config.GetValue(source);
            var found = value.IsString() ? $"'{value.GetString()}'" : "a list or a section";
            throw new ConfigurationException($"{path} must be {expected}, but is {found}", e);
        }
    }
}
