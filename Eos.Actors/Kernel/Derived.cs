using System.ComponentModel;

namespace Eos.Kernel;

/// <summary>
/// Keeps one value that is made from another with the record that has both, for as long as its source is the same
/// object. Says nothing about equality.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public struct Derived : IEquatable<Derived>
{
    private Made? _made;

    private sealed record Made(object Source, object Value);

    public T GetOrCreate<TSource, T>(TSource source, Func<TSource, T> make)
        where TSource : class
        where T : class
    {
        var made = _made;
        if (made is null || !ReferenceEquals(made.Source, source) || made.Value is not T)
            _made = made = new Made(source, make(source));
        return (T)made.Value;
    }

    public readonly bool Equals(Derived other) => true;

    public override readonly bool Equals(object? obj) => obj is Derived;

    public override readonly int GetHashCode() => 0;
}
