using System.ComponentModel;

namespace Eos.Kernel;

/// <summary>
/// A record field that caches a value derived from another field, until the source reference changes. It does not
/// affect the record's equality.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public struct Derived : IEquatable<Derived>
{
    private CachedValue? _cached;

    private sealed record CachedValue(object Source, object Value);

    public T GetOrCreate<TSource, T>(TSource source, Func<TSource, T> make)
        where TSource : class
        where T : class
    {
        var made = _cached;
        if (made is null || !ReferenceEquals(made.Source, source) || made.Value is not T)
            _cached = made = new CachedValue(source, make(source));
        return (T)made.Value;
    }

    public readonly bool Equals(Derived other) => true;

    public override readonly bool Equals(object? obj) => obj is Derived;

    public override readonly int GetHashCode() => 0;
}
