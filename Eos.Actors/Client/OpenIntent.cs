using Eos.Kernel;

namespace Eos.Client;

/// <summary>Specifies whether opening a file creates, updates or replaces it.</summary>
public sealed class OpenIntent
{
    private OpenIntent(bool isWhole, bool overwrites)
    {
        IsWhole = isWhole;
        Overwrites = overwrites;
    }

    /// <summary>Gets the intent to modify an existing file.</summary>
    public static OpenIntent Update { get; } = new(isWhole: false, overwrites: false);

    /// <summary>Gets the intent to create a file, which fails with EEXIST if the name is taken.</summary>
    public static OpenIntent Create { get; } = new(isWhole: true, overwrites: false);

    /// <summary>Gets the intent to write a new file that replaces any existing one at its first sync.</summary>
    public static OpenIntent Replace { get; } = new(isWhole: true, overwrites: true);

    internal bool IsWhole { get; }

    internal bool Overwrites { get; }

    internal bool MakesParents { get; private init; }

    internal uint? Mode { get; private init; }

    /// <summary>Returns a copy of this intent that also creates the missing parents of a new file.</summary>
    public OpenIntent WithParents() => new(IsWhole, Overwrites) { MakesParents = true, Mode = Mode };

    /// <summary>Returns a copy of this intent that gives a new file the specified permission bits.</summary>
    public OpenIntent WithMode(uint mode) =>
        new(IsWhole, Overwrites) { MakesParents = MakesParents, Mode = mode & Modes.Permissions };
}
