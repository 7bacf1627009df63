using System.Globalization;

namespace Eos.Kernel;

/// <summary>
/// Checks that a setting is within its range, and words the error. Readers use it through <see cref="Settings"/>;
/// constructors that validate their arguments call <see cref="Check"/>.
/// </summary>
internal static class SettingRange
{
    private static readonly (long Size, string Name)[] TimeUnits =
    [
        (TimeSpan.TicksPerDay, "d"),
        (TimeSpan.TicksPerHour, "h"),
        (TimeSpan.TicksPerMinute, "m"),
        (TimeSpan.TicksPerSecond, "s"),
    ];

    private static readonly (long Size, string Name)[] SizeUnits =
    [
        (1L << 40, " TiB"),
        (1 << 30, " GiB"),
        (1 << 20, " MiB"),
        (1 << 10, " KiB"),
    ];

    /// <summary>Returns the value if it is within the inclusive bounds.</summary>
    /// <param name="note">Shown after the bounds, for example to name the setting from which one derives.</param>
    /// <exception cref="ArgumentOutOfRangeException">The value is out of range.</exception>
    public static T Check<T>(
        string key,
        T value,
        T min,
        T? max = null,
        string? note = null,
        Func<T, string>? format = null
    )
        where T : struct, IComparable<T> =>
        FindError(key, value, min, max, note, format) is { } error
            ? throw new ArgumentOutOfRangeException(null, error) // a parameter name would be appended to the message
            : value;

    /// <summary>Returns the message for a value outside the inclusive bounds, or null if the value is valid.</summary>
    public static string? FindError<T>(string key, T value, T min, T? max, string? note, Func<T, string>? format)
        where T : struct, IComparable<T>
    {
        if (value.CompareTo(min) >= 0 && value.CompareTo(max ?? value) <= 0)
            return null;

        format ??= Format;
        var range = max is { } limit ? $"between {format(min)} and {format(limit)}" : $"at least {format(min)}";
        return $"{key} must be {range}{(note is null ? "" : $" ({note})")}, but is {format(value)}";
    }

    /// <summary>Formats a number or a duration as it is written in a configuration file.</summary>
    public static string Format<T>(T value) =>
        value switch
        {
            TimeSpan { Ticks: 0 } => "0s",
            TimeSpan time => InLargestUnit(time.Ticks, TimeUnits) ?? $"{Format((decimal)time.TotalMilliseconds)}ms",
            _ => string.Create(CultureInfo.InvariantCulture, $"{value}"),
        };

    public static string FormatSize(long bytes) => InLargestUnit(bytes, SizeUnits) ?? $"{Format(bytes)} B";

    private static string? InLargestUnit(long value, (long Size, string Name)[] units) =>
        units
            .Where(unit => value != 0 && value % unit.Size == 0)
            .Select(unit => Format(value / unit.Size) + unit.Name)
            .FirstOrDefault();
}
