namespace Eos.Client;

/// <summary>What a file is opened for.</summary>
public sealed class OpenIntent
{
    private OpenIntent(bool isWhole, bool overwrites)
    {
        IsWhole = isWhole;
        Overwrites = overwrites;
    }

    /// <summary>To change a file that is there.</summary>
    public static OpenIntent Update { get; } = new(isWhole: false, overwrites: false);

    /// <summary>To write a new file; EEXIST if the name is taken.</summary>
    public static OpenIntent Create { get; } = new(isWhole: true, overwrites: false);

    /// <summary>To write a new file, which takes the place of what has the name at its first sync.</summary>
    public static OpenIntent Replace { get; } = new(isWhole: true, overwrites: true);

    internal bool IsWhole { get; }

    internal bool Overwrites { get; }

    internal bool MakesParents { get; private init; }

    internal uint? Mode { get; private init; }

    /// <summary>The same, and missing directories above a new file are made.</summary>
    public OpenIntent WithParents() => new(IsWhole, Overwrites) { MakesParents = true, Mode = Mode };

    /// <summary>The same, and a new file gets these permission bits.</summary>
    public OpenIntent WithMode(uint mode) =>
        new(IsWhole, Overwrites) { MakesParents = MakesParents, Mode = mode & 0x1ff };
}
